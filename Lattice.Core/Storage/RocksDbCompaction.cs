namespace Lattice.Core.Storage;

/// <summary>Frees the space of the deleted rows in a range of keys.</summary>
internal sealed class RocksDbCompaction(IEngineStatistics figures, nint db, byte[] from, byte[] to)
{
    // kForceOptimized: an earlier compaction may have kept deleted rows in the last level for a snapshot.
    private const byte IncludesLastLevel = 3;

    // kForce: the cutoff of this compaction applies, and not that of the database.
    private const int UsesOwnBlobCutoff = 0;

    /// <inheritdoc cref="IStateEngine.Compact"/>
    public void Run(Func<long> spareBytes, CancellationToken cancellation)
    {
        using CancellationTokenRegistration stop = cancellation.Register(() => RocksDbLibrary.DisableManualCompaction(db));
        WaitForOlderSnapshots(cancellation);

        // This frees the blob files that have only deleted values, and tells how much garbage the others have.
        Compact(blobCutoff: 0);
        long blobs = figures.GetStatistic("rocksdb.live-blob-file-size");
        long garbage = figures.GetStatistic("rocksdb.live-blob-file-garbage-size");
        if (garbage > blobs / 4)
        {
            Compact(blobCutoff: Math.Clamp((spareBytes() - RocksDbOptions.SmallCompactionBytes) / (blobs - garbage + 1.0), 0, 1));
        }
    }

    /// <inheritdoc cref="IStateEngine.Rewrite"/>
    public void Rewrite(CancellationToken cancellation)
    {
        using CancellationTokenRegistration stop = cancellation.Register(() => RocksDbLibrary.DisableManualCompaction(db));
        WaitForOlderSnapshots(cancellation);

        // The first pass drops the rows. In the second one, the values that remain leave the blob files of the deleted ones.
        Compact(blobCutoff: 0);
        if (figures.GetStatistic("rocksdb.live-blob-file-garbage-size") > 0)
        {
            Compact(blobCutoff: 1);
        }
    }

    /// <summary>A compaction keeps the rows that an open snapshot can see, such as that of a scrub or a backup.</summary>
    private void WaitForOlderSnapshots(CancellationToken cancellation)
    {
        long deleted = RocksDbLibrary.LatestSequence(db);
        while (figures.GetStatistic("rocksdb.oldest-snapshot-sequence") is > 0 and var oldest && oldest < deleted)
        {
            if (cancellation.WaitHandle.WaitOne(TimeSpan.FromSeconds(1)))
            {
                return;
            }
        }
    }

    /// <param name="blobCutoff">Share of the blob files, the oldest ones, whose values move to new files.</param>
    private void Compact(double blobCutoff)
    {
        nint options = RocksDbLibrary.CreateCompactOptions();
        RocksDbLibrary.CompactLastLevel(options, IncludesLastLevel);
        RocksDbLibrary.SetBlobPolicy(options, UsesOwnBlobCutoff);
        RocksDbLibrary.SetBlobCutoff(options, blobCutoff);

        // This call reports no errors. One of the disk fails the next write or flush.
        RocksDbLibrary.CompactRange(db, options, from, (nuint)from.Length, to, (nuint)to.Length);
        RocksDbLibrary.DestroyCompactOptions(options);
    }
}
