namespace Lattice.Core.Storage;

/// <summary>
/// Tells whether reads of the engine wait for the disk. RocksDB cannot: most misses of its cache hit that of the operating system.
/// Threads use it without a lock, since a lost count only delays a decision.
/// </summary>
internal sealed class ReadLatency(TimeProvider time)
{
    private const int Window = 256;

    // Slow reads in a window at which the disk begins to matter, and below which it ceases to. A thread that loses its core has one too.
    private const int ManySlowReads = 16;
    private const int FewSlowReads = 4;

    // Above a read from memory, and below most of those from a disk.
    private static readonly TimeSpan Slow = TimeSpan.FromMicroseconds(120);
    private static readonly TimeSpan FromMemory = TimeSpan.FromMicroseconds(20);

    private int _reads;
    private int _slowReads;
    private volatile bool _waitsForDisk;

    public bool WaitsForDisk => _waitsForDisk;

    /// <summary>Reads a row, and counts its time.</summary>
    public byte[]? Get(IStateReader from, ReadOnlySpan<byte> key)
    {
        long began = time.GetTimestamp();
        byte[]? row = from.Get(key);

        // Copying a large value takes long too.
        if (row is null || !RecordRows.IsLarge(row.Length))
        {
            Count(isSlow: time.GetElapsedTime(began) >= Slow);
        }

        return row;
    }

    /// <summary>Reads several rows. As many count as slow as explain the time that they took beyond reads from memory.</summary>
    public byte[]?[] GetMany(IStateEngine from, byte[][] keys)
    {
        long began = time.GetTimestamp();
        byte[]?[] rows = from.GetMany(keys);
        int slow = (int)((time.GetElapsedTime(began) - (keys.Length * FromMemory)) / Slow);
        for (int i = 0; i < keys.Length; i++)
        {
            Count(isSlow: i < slow);
        }

        return rows;
    }

    /// <summary>Counts a read that a memtable or a head has answered.</summary>
    public void CountHit() => Count(isSlow: false);

    private void Count(bool isSlow)
    {
        if (isSlow && ++_slowReads >= ManySlowReads)
        {
            _waitsForDisk = true;
        }

        if (++_reads >= Window)
        {
            _waitsForDisk &= _slowReads >= FewSlowReads;
            (_reads, _slowReads) = (0, 0);
        }
    }
}
