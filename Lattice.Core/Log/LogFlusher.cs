using Lattice.Core.Disk;

namespace Lattice.Core.Log;

/// <summary>
/// Writes the pending records to their segments, syncs them, and tracks how far both got. One thread at a time writes; the
/// properties are thread-safe.
/// </summary>
internal sealed class LogFlusher(SegmentFiles files, LogOptions options, PendingRecords pending, Lock pendingGate)
{
    private const int LargeWriteBytes = 96 << 10;
    private const int WritesInAverage = 32;

    private readonly Queue<PendingChunk> _writing = new();
    private DiskFailedException? _failure;
    private ulong _chain;
    private long _written;
    private long _writtenPlace;
    private long _synced;
    private long _syncedPlace;
    private long _averageWriteBytes;

    /// <summary>Held while writing or syncing.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Sequence number of the last record written.</summary>
    public long Written => Volatile.Read(ref _written);

    /// <summary>End of the written part of the log, as a <see cref="LogOffset"/>.</summary>
    public long WrittenOffset => Volatile.Read(ref _writtenPlace);

    public uint WrittenSegment => (uint)(WrittenOffset >> 32);

    /// <summary>Sequence number of the last record synced.</summary>
    public long Synced => Volatile.Read(ref _synced);

    /// <summary>Segment in which the synced part of the log ends.</summary>
    public uint SyncedSegment => (uint)(Volatile.Read(ref _syncedPlace) >> 32);

    /// <summary>
    /// Whether the latest writes were large. In space that is only reserved, each sync also commits the file system's journal. For large
    /// writes that costs less than to write zeros first, which doubles the bytes.
    /// </summary>
    public bool HasLargeWrites => Volatile.Read(ref _averageWriteBytes) >= LargeWriteBytes;

    public DiskFailedException? Failure => Volatile.Read(ref _failure);

    /// <summary>Continues a recovered log, which is completely synced.</summary>
    public void Continue(uint segment, long offset, long lastSequence, ulong chain)
    {
        _chain = chain;
        _written = _synced = lastSequence;
        _writtenPlace = _syncedPlace = LogOffset.Of(segment, offset);
    }

    /// <summary>Writes all pending records. Syncs only at the end of a segment.</summary>
    public LogFlush Write()
    {
        lock (Gate)
        {
            ThrowIfFailed();
            lock (pendingGate)
            {
                pending.MoveTo(_writing);
            }

            try
            {
                var result = new LogFlush(0, 0);
                while (_writing.TryPeek(out PendingChunk? chunk))
                {
                    WriteChunk(chunk);
                    result = new LogFlush(result.Records + chunk.Records, result.Bytes + chunk.Length);
                    _writing.Dequeue();
                    chunk.Release();
                }

                return result;
            }
            catch (Exception e) when (e is not DiskFullException)
            {
                throw Fail(e);
            }
        }
    }

    public void Sync()
    {
        lock (Gate)
        {
            ThrowIfFailed();
            if (_written == _synced)
            {
                return;
            }

            try
            {
                SyncSegment(files.Find(WrittenSegment)!);
            }
            catch (Exception e)
            {
                // A full disk is a failure here, too: the kernel has dropped data that it had accepted.
                throw Fail(e);
            }
        }
    }

    public void ThrowIfFailed()
    {
        if (Failure is { } failure)
        {
            throw new DiskFailedException(failure.Message, failure);
        }
    }

    private void WriteChunk(PendingChunk chunk)
    {
        Segment segment = files.Ensure(chunk.Segment, chunk.SegmentLength);
        if (chunk.EndsSegment)
        {
            // Created before the segment's last record is written: without a next segment, recovery would report a lost file.
            files.Ensure(chunk.Segment + 1, options.SegmentBytes);
        }

        ulong chain = chunk.Finish(_synced, _chain, LogRecord.Seed(files.LogId, chunk.Segment));
        segment.File.Append(chunk.Offset, chunk.Bytes);
        _chain = chain;
        Volatile.Write(ref _averageWriteBytes, _averageWriteBytes + ((chunk.Length - _averageWriteBytes) / WritesInAverage));
        lock (pendingGate)
        {
            pending.Written(chunk.Length);
        }

        Volatile.Write(ref _writtenPlace, LogOffset.Of(chunk.Segment, chunk.Offset + chunk.Length));
        Volatile.Write(ref _written, chunk.LastSequence);
        if (chunk.EndsSegment)
        {
            // Recovery relies on this: the next segment is empty until this one is durable to its end.
            SyncSegment(segment);
        }
    }

    private void SyncSegment(Segment segment)
    {
        long written = _written;
        long place = _writtenPlace;
        segment.File.Sync();
        Volatile.Write(ref _syncedPlace, place);
        Volatile.Write(ref _synced, written);
    }

    private DiskFailedException Fail(Exception cause)
    {
        var failure =
            cause as DiskFailedException
            ?? new DiskFailedException(
                "The write-ahead log could not be written. It is unknown which records are durable, so the node has to stop. "
                    + "Check the disk, then start the node again: "
                    + cause.Message,
                cause
            );
        Volatile.Write(ref _failure, failure);
        return failure;
    }
}

/// <summary>Size of a flush.</summary>
internal readonly record struct LogFlush(int Records, long Bytes);
