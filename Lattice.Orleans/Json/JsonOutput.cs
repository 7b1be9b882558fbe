using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Unicode;
using Newtonsoft.Json;

namespace Lattice.Orleans.Json;

/// <summary>
/// Collects JSON as UTF-8, and puts the commas between its parts. <c>Utf8JsonWriter</c> would replace half of a surrogate pair, see
/// <see cref="JsonText"/>.
/// </summary>
internal sealed class JsonOutput : IDisposable
{
    // Enough for every number, time and Guid.
    private const int MaxFormattedBytes = 64;

    private static readonly SearchValues<byte> Escaped = SearchValues.Create([
        .. Enumerable.Range(0, ' ').Select(control => (byte)control),
        .. "\"\\"u8,
    ]);

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(4096);
    private int _length;

    public ReadOnlySpan<byte> Written => _bytes.AsSpan(0, _length);

    /// <summary>Valid until this is disposed of.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, _length);

    /// <summary>Returns <c>"NAME":</c>, for <see cref="BeginMember(ReadOnlySpan{byte})"/>.</summary>
    public static byte[] Label(string name) => JsonText.Encode($"{JsonConvert.ToString(name)}:");

    /// <summary>Returns <c>"NAME":"VALUE"</c>, for <see cref="BeginMember(ReadOnlySpan{byte})"/>.</summary>
    public static byte[] Member(string name, string value) => [.. Label(name), .. JsonText.Encode(JsonConvert.ToString(value))];

    [MethodImpl(Hot.Path)]
    public void Write(char ascii)
    {
        Reserve(1)[0] = (byte)ascii;
        _length++;
    }

    [MethodImpl(Hot.Path)]
    public void Write(ReadOnlySpan<byte> json)
    {
        json.CopyTo(Reserve(json.Length));
        _length += json.Length;
    }

    /// <summary>Call it before each member of an object and each item of an array.</summary>
    [MethodImpl(Hot.Path)]
    public void Separate()
    {
        if (_bytes[_length - 1] is not ((byte)'{' or (byte)'['))
        {
            Write(',');
        }
    }

    [MethodImpl(Hot.Path)]
    public void BeginMember(ReadOnlySpan<byte> label)
    {
        Separate();
        Write(label);
    }

    public void BeginMember(string name)
    {
        Separate();
        WriteText(name);
        Write(':');
    }

    public void WriteNull() => Write("null"u8);

    [MethodImpl(Hot.Path)]
    public void WriteText(string text)
    {
        Span<byte> space = Reserve((3 * text.Length) + 2);
        OperationStatus status = Utf8.FromUtf16(text, space[1..], out _, out int length, replaceInvalidSequences: false);
        if (status != OperationStatus.Done || space.Slice(1, length).ContainsAny(Escaped))
        {
            Write(JsonText.Encode(JsonConvert.ToString(text)));
            return;
        }

        space[0] = space[length + 1] = (byte)'"';
        _length += length + 2;
    }

    [MethodImpl(Hot.Path)]
    public void WriteFormatted<T>(T value, ReadOnlySpan<char> format = default)
        where T : IUtf8SpanFormattable
    {
        value.TryFormat(Reserve(MaxFormattedBytes), out int length, format, CultureInfo.InvariantCulture);
        _length += length;
    }

    [MethodImpl(Hot.Path)]
    public void WriteQuoted<T>(T value, ReadOnlySpan<char> format = default)
        where T : IUtf8SpanFormattable
    {
        Write('"');
        WriteFormatted(value, format);
        Write('"');
    }

    public void WriteBase64(ReadOnlySpan<byte> bytes)
    {
        Write('"');
        Base64.EncodeToUtf8(bytes, Reserve(Base64.GetMaxEncodedToUtf8Length(bytes.Length)), out _, out int length);
        _length += length;
        Write('"');
    }

    public void Insert(int start, ReadOnlySpan<byte> json)
    {
        Reserve(json.Length);
        Written[start..].CopyTo(_bytes.AsSpan(start + json.Length));
        json.CopyTo(_bytes.AsSpan(start));
        _length += json.Length;
    }

    [MethodImpl(Hot.Path)]
    public void Remove(int start, int count)
    {
        Written[(start + count)..].CopyTo(_bytes.AsSpan(start));
        _length -= count;
    }

    public void Dispose() => ArrayPool<byte>.Shared.Return(_bytes);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Reserve(int count)
    {
        if (_bytes.Length - _length < count)
        {
            Grow(count);
        }

        return _bytes.AsSpan(_length);
    }

    private void Grow(int count)
    {
        byte[] larger = ArrayPool<byte>.Shared.Rent(checked(2 * (_length + count)));
        Written.CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
