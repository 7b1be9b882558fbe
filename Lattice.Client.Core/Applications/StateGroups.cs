using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>The states, journals or transactional states with one name and grain type.</summary>
/// <param name="Service">Service id of the application.</param>
/// <param name="Folder">One of <see cref="Folders.OfGrains"/>.</param>
/// <param name="State">Their name.</param>
/// <param name="Type">The grain type.</param>
internal sealed record StateGroup(string Service, string Folder, string State, string Type)
{
    /// <summary>The word for them in reports.</summary>
    public string Kind =>
        Folder switch
        {
            Folders.Journals => "journal",
            Folders.Transactions => "transactional state",
            _ => "state",
        };

    public byte[] Prefix =>
        [
            .. RecordKey.Prefix(Service, Folder),
            .. Folder == Folders.States ? ""u8 : "{"u8,
            .. RecordKey.Prefix(State),
            .. Encoding.UTF8.GetBytes($"{Type}/"),
        ];

    /// <summary>The end of the one key that each of them has. A journal or a transactional state has further records.</summary>
    private ReadOnlySpan<byte> MainSuffix =>
        Folder switch
        {
            Folders.Journals => "}/head"u8,
            Folders.Transactions => "}/header"u8,
            _ => [],
        };

    /// <summary>Returns the key of a state, of the head of a journal, or of the header of a transactional state.</summary>
    public byte[] MainKeyOf(string grainKey)
    {
        (byte[] folder, byte[] grain) = (RecordKey.Prefix(Service, Folder), Encoding.UTF8.GetBytes($"{Type}/{grainKey}"));
        return Folder == Folders.States
            ? RecordKey.Of(folder, grain, State)
            : [.. RecordKey.PrefixOfSlot(folder, grain, State), .. MainSuffix["}/".Length..]];
    }

    /// <summary>Returns the keys of a grain's records, without the further parts of large values.</summary>
    public KeyRange RangeOf(string grainKey) =>
        Folder == Folders.States
            ? KeyRange.Key(MainKeyOf(grainKey))
            : KeyRange.Prefix(MainKeyOf(grainKey).AsMemory()[..^(MainSuffix.Length - "}/".Length)]);

    /// <summary>Reads the records that <see cref="MainKeyOf"/> names.</summary>
    public IAsyncEnumerable<ScannedRecord> ScanAsync(ILatticeClient client, bool keysOnly, CancellationToken cancellation) =>
        client
            .ScanAsync(Prefix, KeyRange.Prefix(Prefix).To, keysOnly, cancellation: cancellation)
            .Where(found => found.Key.Span.EndsWith(MainSuffix));
}

/// <summary>Finds the groups of grain states with about one request for each: it skips the rest of a group, and other records.</summary>
internal static class StateGroups
{
    private const int PageSize = 50;

    /// <param name="client">The client.</param>
    /// <param name="service">Service id of an application; null: all.</param>
    /// <param name="cancellation">Ends the search.</param>
    public static async IAsyncEnumerable<StateGroup> FindAsync(
        ILatticeClient client,
        string? service,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        KeyRange rest = service is null ? default : KeyRange.Prefix(RecordKey.Prefix(service));
        while (rest.Contains(rest.From.Span) && await ReadKeysAsync(client, rest, cancellation) is { Records: [_, ..] page })
        {
            foreach (ScannedRecord found in page.Where(found => rest.Contains(found.Key.Span)))
            {
                string[] names = Encoding.Latin1.GetString(found.Key.Span).Split('/', 5);
                StateGroup? group = GroupOf(names);
                if (group is not null)
                {
                    yield return group;
                }

                // The keys of a folder end before its name and '0', which follows the slash.
                string next = group is not null ? $"{string.Join('/', names[..4])}0" : NextAfter(names);
                rest = new KeyRange(Encoding.Latin1.GetBytes(next), rest.To);
            }
        }
    }

    private static Task<RecordPage> ReadKeysAsync(ILatticeClient client, KeyRange range, CancellationToken cancellation) =>
        RangeExtensions.ReadPageAsync(client, range, PageSize, maxBytes: long.MaxValue, keysOnly: true, continuation: null, cancellation);

    private static StateGroup? GroupOf(string[] names) =>
        names switch
        {
            [var service, Folders.States, var state, var type, _] => new(Name(service), Folders.States, Name(state), Text(type)),
            [var service, Folders.Journals or Folders.Transactions, ['{', .. var state], var type, _]
                when !state.Contains('}', StringComparison.Ordinal) => new(Name(service), names[1], Name(state), Text(type)),
            _ => null,
        };

    /// <summary>Returns the next key after one that belongs to no group, at which a group may begin.</summary>
    private static string NextAfter(string[] names)
    {
        if (names is [_] || (names.Length > 2 && Folders.OfGrains.Contains(names[1])))
        {
            return $"{string.Join('/', names)}\0";
        }

        string rest = string.Join('/', names[1..]);
        string? folder = Array.Find(Folders.OfGrains, next => string.CompareOrdinal(rest, $"{next}/") < 0);
        return folder is null ? $"{names[0]}0" : $"{names[0]}/{folder}/";
    }

    private static string Name(string bytes) => Uri.UnescapeDataString(Text(bytes));

    private static string Text(string bytes) => Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(bytes));
}
