using System.Buffers.Binary;

namespace Lattice.Core.Catalog;

/// <summary>
/// The last <see cref="SlotMoveOrder"/> that an operator has cancelled, a record of the system group. Only the leader of the source can
/// tell whether it is too late, so the order stays in the catalog until that leader drops it.
/// </summary>
public static class CancelledMove
{
    /// <summary>Key of the record in the system group.</summary>
    public const string Key = "cluster/cancelled-move";

    public static byte[] Encode(ulong id)
    {
        byte[] value = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(value, id);
        return value;
    }

    /// <summary>Whether the record's value names this order.</summary>
    public static bool Names(ReadOnlySpan<byte> value, ulong id) => value.SequenceEqual(Encode(id));
}
