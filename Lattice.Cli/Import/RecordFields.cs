using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Lattice.Silo.Records;

namespace Lattice.Cli.Import;

/// <summary>The fields of one record. Columns of tables have the same names as the JSON fields of <c>lattice scan</c>.</summary>
internal sealed class RecordFields(long line, TimeProvider time)
{
    /// <summary>The valid names, for messages.</summary>
    public const string Names = "key, value, ttl, expires, revision, keyBase64, valueBase64, lease, abandonedBy, isNew";

    private static readonly string[] Known = Names.Split(", ");

    private byte[]? _key;
    private byte[]? _value;
    private TimeSpan? _timeToLive;
    private ulong _revision;
    private ulong? _abandonedBy;
    private bool _isLeased;
    private bool _isNew;

    /// <summary>Whether a missing value means an empty one.</summary>
    public bool HasEmptyValue { get; set; }

    /// <summary>Returns the name in the spelling of <see cref="Set"/>; null if it is unknown.</summary>
    public static string? Find(string name) =>
        Array.Find(Known, known => name.AsSpan().Trim().Equals(known, StringComparison.OrdinalIgnoreCase));

    /// <summary>Sets a field.</summary>
    /// <param name="name">Name of the field.</param>
    /// <param name="text">Content in UTF-8.</param>
    /// <exception cref="FormatException">The content is invalid.</exception>
    public void Set(string name, ReadOnlySpan<byte> text)
    {
        switch (name)
        {
            case "key":
                _key = Once(_key, text.ToArray(), "key");
                break;
            case "keyBase64":
                _key = Once(_key, FromBase64(name, text), "key");
                break;
            case "value":
                _value = Once(_value, text.ToArray(), "value");
                break;
            case "valueBase64":
                _value = Once(_value, FromBase64(name, text), "value");
                break;
            case "ttl":
                SetExpiry(DurationText.ParseTimeToLive(Encoding.UTF8.GetString(Whole(text))));
                break;
            case "expires":
                SetExpiry(ParseMoment(Encoding.UTF8.GetString(text).Trim()) - time.GetUtcNow());
                break;
            case "revision":
                // The cluster assigns new revisions. Only an abandoned record needs a valid one.
                _revision = ulong.TryParse(Whole(text), CultureInfo.InvariantCulture, out ulong revision) ? revision : 0;
                break;
            case "lease":
                _isLeased |= Whole(text).ContainsAnyExcept((byte)'0');
                break;
            case "abandonedBy":
                _abandonedBy = ParseCluster(text);
                break;
            case "isNew":
                _isNew = Ascii.EqualsIgnoreCase(text, "true"u8);
                break;
            default:
                throw new FormatException($"'{ByteText.Excerpt(name)}' is not a field of a record. Use {Names}.");
        }
    }

    /// <summary>Returns the record.</summary>
    /// <exception cref="FormatException">The key or the value is missing.</exception>
    public ImportRecord ToRecord() =>
        (_key, _value ?? (HasEmptyValue ? [] : null)) switch
        {
            (null or [], _) => throw new FormatException("The record has no key. Add one, or remove the line."),
            (_, null) => throw new FormatException(
                "The record has no value. Write an empty value as \"\". The output of 'lattice scan --keys-only' has no values."
            ),
            ({ } bytes, { } content) => new ImportRecord(line, bytes, content, _timeToLive)
            {
                IsLeased = _isLeased,
                Abandoned = ToAbandoned(),
            },
        };

    private AbandonedWrite? ToAbandoned() =>
        _abandonedBy switch
        {
            null => null,
            _ when _revision == 0 => throw new FormatException("A record with abandonedBy needs the revision that was exported."),
            ulong cluster => new AbandonedWrite(cluster, _revision, _isNew),
        };

    /// <summary>Spreadsheets and pandas write 60 as 60.0 or 60,00. Three zeros stay an error: they may be thousands.</summary>
    private static ReadOnlySpan<byte> Whole(ReadOnlySpan<byte> text)
    {
        ReadOnlySpan<byte> number = text[Ascii.Trim(text)];
        int point = number.LastIndexOfAny(".,"u8);
        bool hasEmptyFraction = point > 0 && number[(point + 1)..] is [(byte)'0'] or [(byte)'0', (byte)'0'];
        return hasEmptyFraction ? number[..point] : number;
    }

    private static ulong ParseCluster(ReadOnlySpan<byte> text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong cluster)
            ? cluster
            : throw new FormatException("abandonedBy is not the id of a cluster. Leave it as it was exported.");

    private void SetExpiry(TimeSpan? timeToLive) =>
        _timeToLive =
            _timeToLive is null || timeToLive is null
                ? _timeToLive ?? timeToLive
                : throw new FormatException("The record has more than one ttl or expires. Remove the others.");

    private static byte[] Once(byte[]? former, byte[] now, string what) =>
        former is null ? now : throw new FormatException($"The record has more than one {what}. Remove the others.");

    private static byte[] FromBase64(string name, ReadOnlySpan<byte> text)
    {
        byte[] bytes = new byte[Base64.GetMaxDecodedFromUtf8Length(text.Length)];
        return Base64.DecodeFromUtf8(text, bytes, out _, out int written) == System.Buffers.OperationStatus.Done
            ? bytes[..written]
            : throw new FormatException($"{name} is not base64. Use {name[..^"Base64".Length]} for text.");
    }

    private static DateTimeOffset ParseMoment(string text) =>
        DateTimeOffset.TryParseExact(
            text,
            "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK",
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset moment
        )
            ? moment
            : throw new FormatException(
                $"'{ByteText.Excerpt(text)}' is not a valid time. Write it as 2027-01-31T12:00:00Z, or use ttl instead."
            );
}
