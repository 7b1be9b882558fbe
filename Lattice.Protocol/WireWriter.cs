using System.Buffers.Binary;

namespace Lattice.Protocol;

/// <summary>Writes little-endian fields into a growing buffer. Reusable after <see cref="Clear"/>.</summary>
internal sealed class WireWriter(int capacity = 256)
{
    // A buffer that grew for one large response is not kept for the many small ones.
    private const int LargestKept = 1 << 20;

    private byte[] _buffer = new byte[capacity];

    public int Length { get; private set; }

    /// <summary>The written bytes; valid until the next write.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public void U8(byte value) => Take(1)[0] = value;

    public void U16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Take(2), value);

    public void U32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    public void U64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    public void Id(UInt128 value) => BinaryPrimitives.WriteUInt128BigEndian(Take(16), value);

    public void Raw(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    /// <summary>Writes a u16 length and the bytes.</summary>
    public void Bytes16(ReadOnlySpan<byte> bytes)
    {
        U16(checked((ushort)bytes.Length));
        Raw(bytes);
    }

    /// <summary>Writes a u32 length and the bytes.</summary>
    public void Bytes32(ReadOnlySpan<byte> bytes)
    {
        U32((uint)bytes.Length);
        Raw(bytes);
    }

    /// <summary>Overwrites four earlier bytes.</summary>
    public void PatchU32(int position, uint value) => BinaryPrimitives.WriteUInt32LittleEndian(_buffer.AsSpan(position, 4), value);

    public void Clear()
    {
        Length = 0;
        if (_buffer.Length > LargestKept)
        {
            _buffer = new byte[LargestKept];
        }
    }

    public byte[] ToArray() => Written.ToArray();

    private Span<byte> Take(int length)
    {
        if (_buffer.Length - Length < length)
        {
            Array.Resize(ref _buffer, (int)Math.Min(Array.MaxLength, Math.Max((long)Length + length, 2L * _buffer.Length)));
        }

        Span<byte> space = _buffer.AsSpan(Length, length);
        Length += length;
        return space;
    }
}
