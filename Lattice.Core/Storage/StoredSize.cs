namespace Lattice.Core.Storage;

/// <summary>What an engine can tell about the size of one group.</summary>
/// <param name="KnownBytes">See <see cref="IStateEngine.ApproximateSize"/>.</param>
/// <param name="RowBytes">The part of it that is in table files.</param>
internal sealed record StoredSize(long KnownBytes, long RowBytes)
{
    public static StoredSize Of(IStateEngine engine, uint group, uint epoch) =>
        new(
            engine.ApproximateSize(group, epoch),
            engine.ApproximateStoredBytes(StateKeys.EpochStart(group, epoch), StateKeys.EpochStart(group, epoch + 1))
        );

    /// <summary>
    /// Returns the sizes of all groups of an engine. It cannot tell whose values a blob file has, unless they are of large records. So the
    /// other blobs are divided in proportion to the rows. Keys are hashed to groups, which therefore have much the same mix of values.
    /// </summary>
    public static long[] WithBlobs(IStateEngine engine, IReadOnlyList<StoredSize> groups)
    {
        long ofLargeRecords = groups.Sum(group => Math.Max(0, group.KnownBytes - group.RowBytes));
        long otherBlobs = Math.Max(0, engine.BlobBytes - ofLargeRecords);

        // Includes the rows of replaced states and of copies under way. A compaction may have ended since a group was measured.
        long allRows = Math.Max(engine.ApproximateStoredBytes([0], [byte.MaxValue]), groups.Sum(group => group.RowBytes));
        double blobsPerRowByte = allRows == 0 ? 0 : (double)otherBlobs / allRows;
        return [.. groups.Select(group => group.KnownBytes + (long)(group.RowBytes * blobsPerRowByte))];
    }
}
