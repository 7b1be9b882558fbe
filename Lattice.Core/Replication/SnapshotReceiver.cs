using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Replication;

/// <summary>
/// Receives a snapshot stream. Verifies the chunks in order and stores them in a separate part of the state, invisible until all
/// chunks are durable. Replies to repeated or reordered chunks with the number of the expected chunk. Without free space it does
/// not reply, so the sender retries after a while.
/// </summary>
internal sealed class SnapshotReceiver(IStateEngine engine) : IDisposable
{
    /// <summary>
    /// Reply to a stream whose position is already committed here: the log continues from there, and the stream can end. After a
    /// rejection, the leader would restart the same stream forever if it has compacted the preceding entries.
    /// </summary>
    public const ulong AlreadyCommitted = ulong.MaxValue;

    /// <summary>Hint of a reply: the receiver waits for its disk, so the sender should neither repeat chunks nor give up.</summary>
    public const ulong StillWorking = 1;

    // Keeps the installer from being disposed while another thread adds a block.
    private readonly Lock _writing = new();
    private SnapshotInstaller? _installer;
    private SnapshotMetadata? _metadata;
    private ulong _stream;
    private ulong _next;

    /// <summary>The last completed stream. Its acknowledgement may have been lost.</summary>
    private ulong _completedStream;
    private ulong _completedChunks;

    /// <summary>Whether all chunks of a snapshot are stored, and it is not installed yet.</summary>
    public bool HasAllChunks => _installer is { IsComplete: true };

    /// <summary>Bytes of the present stream that are stored; 0 without one.</summary>
    public long StoredBytes { get; private set; }

    /// <param name="wants">Whether the snapshot advances the replica. If the log already has its position, the log must stay:
    /// later entries may be acknowledged, and a reset would lose them. <see cref="Stored"/> checks it again before the end,
    /// since the log continues to grow.</param>
    public TakenChunk Take(Message chunk, StateMachine state, Func<LogPosition, bool> wants)
    {
        if (chunk.Context == _completedStream && _completedStream != 0)
        {
            return new TakenChunk(Reply(chunk, _completedChunks));
        }

        if (_installer is { IsComplete: true })
        {
            // A complete snapshot that waits for free space takes precedence over a new stream, which would need space for all
            // its rows. The new stream's sender repeats its chunk.
            return Store(_installer, block: default);
        }

        if (chunk.Snapshot is { } begins && chunk.Index == 0 && chunk.Context != _stream)
        {
            if (!wants(begins.Position))
            {
                return new TakenChunk(Reply(chunk, AlreadyCommitted));
            }

            Dispose();
            _installer = state.BeginInstall(begins);
            _metadata = begins;
            _stream = chunk.Context;
            _next = 0;
        }

        if (_installer is null || chunk.Context != _stream)
        {
            // The start of the stream was missed, or this node has restarted. The sender has to restart the stream.
            return new TakenChunk(Reply(chunk, 0) with { Reject = chunk.Index > 0 });
        }

        return chunk.Index == _next ? Store(_installer, chunk.Data) : new TakenChunk(Reply(chunk, _next));
    }

    public void Dispose()
    {
        lock (_writing)
        {
            _installer?.Dispose();
            _installer = null;
        }

        _metadata = null;
        _stream = 0;
        _next = 0;
        StoredBytes = 0;
    }

    /// <summary>The reply while a chunk is being stored.</summary>
    public Message ProgressReply(Message chunk) => Reply(chunk, chunk.Context == _stream ? _next : 0) with { HintIndex = StillWorking };

    /// <summary>Continues after <see cref="TakenChunk.Store"/>. No other chunk may have been taken since.</summary>
    public TakenChunk Stored(Message chunk, StoreOutcome outcome, Func<LogPosition, bool> wants)
    {
        switch (outcome)
        {
            case StoreOutcome.Added:
                StoredBytes += chunk.Data.Length;
                return new TakenChunk(Reply(chunk, ++_next));
            case StoreOutcome.Damaged:
                // The chunk was corrupted in transit. Its rows are invisible; the sender restarts the stream.
                Dispose();
                return new TakenChunk(Reply(chunk, 0) with { Reject = true });
            case StoreOutcome.NoRoomForBlock:
                // A partial block cannot be undone, so the stream is lost. A rejection would make the sender restart immediately,
                // again and again. Without a reply, it restarts only after it has repeated the chunk.
                Dispose();
                return TakenChunk.NoRoom;
            case StoreOutcome.NoRoomForFlush:
                // Any repeated chunk triggers another attempt.
                return TakenChunk.NoRoom;
            default:
                bool isOfIt = chunk.Context == _stream;
                TakenChunk finished = Finish(chunk, wants);
                return isOfIt ? finished : finished with { Reply = null };
        }
    }

    private TakenChunk Store(SnapshotInstaller into, ReadOnlyMemory<byte> block) => new(Reply: null) { Store = () => Write(into, block) };

    /// <summary>Runs outside the loop. Adds a block unless all are there, and makes them durable after the last one.</summary>
    private StoreOutcome Write(SnapshotInstaller into, ReadOnlyMemory<byte> block)
    {
        StoreOutcome withoutRoom = into.IsComplete ? StoreOutcome.NoRoomForFlush : StoreOutcome.NoRoomForBlock;
        try
        {
            lock (_writing)
            {
                // The replica may have ended meanwhile.
                if (into == _installer && !into.IsComplete)
                {
                    into.Add(block);
                }
            }

            if (!into.IsComplete)
            {
                engine.FlushIfBehind();
                return StoreOutcome.Added;
            }

            // While the old state is still active, so that the switch needs little free space.
            withoutRoom = StoreOutcome.NoRoomForFlush;
            engine.Flush();
            return StoreOutcome.AllDurable;
        }
        catch (SnapshotCorruptException)
        {
            return StoreOutcome.Damaged;
        }
        catch (DiskFullException)
        {
            return withoutRoom;
        }
    }

    /// <summary>Installs the complete snapshot. All rows are durable, except the few that activate it.</summary>
    private TakenChunk Finish(Message chunk, Func<LogPosition, bool> wants)
    {
        SnapshotMetadata installed = _metadata!;
        if (!wants(installed.Position))
        {
            // The log has reached the snapshot's position in the meantime.
            Dispose();
            return new TakenChunk(Reply(chunk, AlreadyCommitted));
        }

        try
        {
            _installer!.Complete();
        }
        catch (DiskFullException)
        {
            // State and log are unchanged, and the replica continues with them. Any repeated chunk triggers another attempt.
            return TakenChunk.NoRoom;
        }

        _completedStream = _stream;
        _completedChunks = _next + 1;
        Dispose();
        return new TakenChunk(Reply(chunk, _completedChunks), installed);
    }

    private static Message Reply(Message chunk, ulong next) =>
        new()
        {
            Kind = MessageKind.SnapshotChunkReply,
            To = chunk.From,
            Context = chunk.Context,
            Index = next,
        };
}

/// <summary>Result of receiving a chunk.</summary>
/// <param name="Reply">Reply to the sender; null: none.</param>
/// <param name="Installed">The installed snapshot; null: the state is unchanged.</param>
/// <param name="Waits">Whether there was not enough free space.</param>
internal readonly record struct TakenChunk(Message? Reply, SnapshotMetadata? Installed = null, bool Waits = false)
{
    public static TakenChunk NoRoom => new(Reply: null, Installed: null, Waits: true);

    /// <summary>Has to run outside the loop before there is a reply; null: there is nothing to store.</summary>
    public Func<StoreOutcome>? Store { get; init; }
}

internal enum StoreOutcome
{
    Added,
    AllDurable,
    Damaged,
    NoRoomForBlock,
    NoRoomForFlush,
}
