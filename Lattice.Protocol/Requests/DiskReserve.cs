using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>Says what a group still accepts while its disk has less free space than the reserve, down to half of it.</summary>
internal static class DiskReserve
{
    /// <summary>Reads and deletes pass. They may need the record of their transaction, and the receipt of their idempotency key.</summary>
    public static bool Admits(OperationKind kind, ReadOnlySpan<byte> key) =>
        kind is OperationKind.Delete or OperationKind.Get || SystemKeys.KindOf(key) is SystemKind.Transaction or SystemKind.Receipt;
}
