namespace Lattice.Core.State;

/// <summary>How much of a scan's page is written.</summary>
/// <param name="countAt">Offset of the number of its records in the result.</param>
/// <param name="scannedBefore">Bytes that its batch had scanned before it.</param>
internal sealed class PageProgress(int countAt, long scannedBefore)
{
    public int CountAt => countAt;

    public long ScannedBefore => scannedBefore;

    public uint Records { get; set; }

    public long Bytes { get; set; }

    /// <summary>Where the page continues after a long run of deleted rows; null if it has not met one.</summary>
    public byte[]? ContinuesAt { get; set; }
}
