using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>Stands for the key of a record in the <see cref="HeadTable"/>.</summary>
/// <param name="Low">Bits of the key's hash.</param>
/// <param name="High">Further bits. With all 96, a billion lookups among a billion records meet no other key, but for 1 in 10^10.</param>
/// <param name="Scope">One epoch of one replica; never 0.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct HeadKey(ulong Low, uint High, uint Scope)
{
    /// <summary>Never 0, which marks a free place.</summary>
    public byte Tag => Math.Max((byte)(Low >> 56), (byte)1);
}

/// <summary>All that a write needs of the record that it replaces: hash, revision, expiry and the length of the value.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly struct RecordHead
{
    private readonly HeadKey _key;
    private readonly Header _header;
    private readonly int _valueLength;
    private readonly uint _checksum;

    /// <param name="key">The key.</param>
    /// <param name="row">The record's row, or its beginning.</param>
    /// <param name="valueLength">Size of its whole value.</param>
    public RecordHead(HeadKey key, ReadOnlySpan<byte> row, int valueLength)
    {
        (_key, _valueLength) = (key, valueLength);
        row[..StateRecord.HeaderSize].CopyTo(_header);
        _checksum = ComputeChecksum();
    }

    public HeadKey Key => _key;

    public bool IsSound => _checksum == ComputeChecksum();

    /// <summary>Whether all its bits are 0.</summary>
    public bool IsBlank => !BytesOf(in this).ContainsAnyExcept((byte)0);

    /// <summary>The record without its value.</summary>
    public StateRecord ToRecord() => new([.. _header], _valueLength);

    private static ReadOnlySpan<byte> BytesOf(in RecordHead head) => MemoryMarshal.AsBytes(new ReadOnlySpan<RecordHead>(in head));

    private uint ComputeChecksum() => (uint)XxHash3.HashToUInt64(BytesOf(in this)[..^sizeof(uint)]);

    [InlineArray(StateRecord.HeaderSize)]
    private struct Header
    {
        private byte _first;
    }
}
