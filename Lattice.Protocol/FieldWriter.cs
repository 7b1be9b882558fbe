using System.Buffers.Binary;

namespace Lattice.Protocol;

/// <summary>Writes little-endian fields into a buffer of the exact size.</summary>
internal ref struct FieldWriter(Span<byte> target)
{
    private Span<byte> _rest = target;

    public void U8(byte value) => Take(1)[0] = value;

    public void U16(ushort value) => BinaryPrimitives.WriteUInt16LittleEndian(Take(2), value);

    public void U32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    public void U64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    public void Raw(scoped ReadOnlySpan<byte> bytes) => bytes.CopyTo(Take(bytes.Length));

    public void Bytes16(ReadOnlySpan<byte> bytes)
    {
        U16(checked((ushort)bytes.Length));
        Raw(bytes);
    }

    public void Bytes32(ReadOnlySpan<byte> bytes)
    {
        U32((uint)bytes.Length);
        Raw(bytes);
    }

    private Span<byte> Take(int length)
    {
        Span<byte> field = _rest[..length];
        _rest = _rest[length..];
        return field;
    }
}
