namespace Lattice.Core.Storage;

/// <summary>
/// Estimates the size of a group from the indexes of RocksDB. They do not tell which key range the bytes of a blob file belong to.
/// So large records are counted, and their sizes are sampled from their heads.
/// </summary>
internal sealed unsafe class GroupSizeEstimator(RocksDbEngine engine, RocksDbHandle handle, nint db)
{
    // The keys of this many large records fill several blocks. That is enough to extrapolate to the others.
    private const int MaxCounted = 4096;
    private const int MaxSampled = 64;

    public long Estimate(uint group, uint epoch)
    {
        byte[] large = StateKeys.Prefix(group, epoch, RowKind.LargeRecord);
        return SizeOfRange(StateKeys.EpochStart(group, epoch), large, includeMemTables: true)
            + SizeOfLargeRecords(large, StateKeys.Prefix(group, epoch, RowKind.LargeRecord + 1));
    }

    private long SizeOfLargeRecords(byte[] from, byte[] to)
    {
        var keys = new List<byte[]>();
        using RocksDbCursor rows = Keys(from, to);
        while (keys.Count < MaxCounted && rows.Next())
        {
            keys.Add(rows.Key.ToArray());
        }

        if (keys.Count == 0)
        {
            return 0;
        }

        double count = keys.Count;
        if (keys.Count == MaxCounted && SizeOfRange(from, keys[^1], includeMemTables: false) is > 0 and var counted)
        {
            count *= (double)SizeOfRange(from, to, includeMemTables: false) / counted;
        }

        int samples = Math.Min(keys.Count, MaxSampled);
        return (long)(count * Enumerable.Range(0, samples).Average(i => ValueLength(keys[i * keys.Count / samples])));
    }

    private int ValueLength(byte[] largeKey)
    {
        byte[] key = [.. largeKey];
        key[StateKeys.PrefixSize - 1] = (byte)RowKind.Record;
        return engine.Get(key) is { } row && RecordRows.TryReadHead(key, row, out StateRecord head) ? head.ValueLength : 0;
    }

    private RocksDbCursor Keys(byte[] from, byte[] to) => new(handle, snapshot: 0, from, to, keysOnly: true);

    /// <summary>Size of the rows in a range, including deleted ones, and without the values in blob files.</summary>
    public long SizeOfRange(byte[] from, byte[] to, bool includeMemTables)
    {
        nint options = RocksDbLibrary.CreateSizeOptions();
        RocksDbLibrary.IncludeMemTables(options, includeMemTables ? (byte)1 : (byte)0);
        fixed (byte* start = from)
        fixed (byte* end = to)
        {
            (nuint startLength, nuint endLength) = ((nuint)from.Length, (nuint)to.Length);
            RocksDbLibrary.ApproximateSizes(db, options, 1, &start, &startLength, &end, &endLength, out ulong size, out byte* error);
            RocksDbLibrary.DestroySizeOptions(options);
            RocksDbEngine.CheckRead(error);
            return (long)size;
        }
    }
}
