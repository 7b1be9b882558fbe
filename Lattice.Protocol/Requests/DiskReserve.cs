using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>Says what a group still accepts while its disk has less free space than the reserve, down to half of it.</summary>
internal static class DiskReserve
{
    // A larger answer could take as much space as its delete has freed.
    private const int MaxReceiptBytes = 16 << 10;

    /// <summary>Reads and deletes pass. They may need the record of their transaction, and the receipt of their idempotency key.</summary>
    public static bool Admits(OperationKind kind, ReadOnlySpan<byte> key, int valueBytes) =>
        kind is OperationKind.Delete or OperationKind.Get
        || SystemKeys.KindOf(key) == SystemKind.Transaction
        || (SystemKeys.KindOf(key) == SystemKind.Receipt && valueBytes <= MaxReceiptBytes);
}
