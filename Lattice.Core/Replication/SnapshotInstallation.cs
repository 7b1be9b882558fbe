using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>
/// Installs a snapshot that the leader streams to a replica behind its log. The order is: persist the rows, make them the state,
/// persist the state, reset the log, acknowledge. After a crash in between, the state is the old one, or ahead of the log, which
/// <c>LogRecoveryRules</c> repairs. Resetting the log before the state is durable would lose entries. Blocks are stored and flushed
/// outside the loop, one step at a time.
/// </summary>
/// <remarks>
/// The volume may be full at any step. Until the rows become the state, the replica continues with the old state: it votes, and
/// its replies keep the leader in office. Afterwards a rollback is impossible, because an engine without free space accepts no
/// rows either. Until the second flush succeeds, the installation <see cref="IsUnfinished"/>, and the flush is retried.
/// </remarks>
internal sealed class SnapshotInstallation(
    ReplicaComponents components,
    ReplicaSettings settings,
    IReplicaContext context,
    CopyWork work,
    EntryApplier applier,
    LogAppender appender,
    ReplicaReporter reporter,
    ReplicaTrace trace,
    Action<Message> send
) : IDisposable
{
    // More than a sender's window, with its repetitions. Further chunks are dropped, and sent again.
    private const int MaxWaitingChunks = 16;

    private readonly SnapshotReceiver _receiver = new(components.Engine);
    private readonly Queue<Message> _waiting = new();
    private readonly RaftNode _raft = components.Raft;
    private TakenSnapshot? _unfinished;

    // The sender's answer while a step runs outside the loop; null: none runs.
    private Message? _progress;

    // The last chunk of a snapshot that waits for free space. Its sender repeats it ever more rarely, as for a slow link.
    private Message? _refused;
    private int _ticks;
    private bool _waits;

    // The reply acknowledges the durable snapshot. It is null if a chunk of another stream triggered the installation.
    private sealed record TakenSnapshot(SnapshotMetadata Metadata, Message? Reply, Message Progress);

    /// <summary>
    /// Whether the state is ahead of the log, but not durable. State and log do not match, so the replica must not apply, append,
    /// vote or acknowledge anything. It behaves like a stopped process. Its log is unchanged, so all earlier acknowledgements
    /// remain valid.
    /// </summary>
    public bool IsUnfinished => _unfinished is not null;

    /// <inheritdoc cref="SnapshotReceiver.StoredBytes"/>
    public long CopiedBytes => _receiver.StoredBytes;

    /// <summary>Handles a chunk of a snapshot stream.</summary>
    public void Take(Message chunk)
    {
        if (_waiting.Count < MaxWaitingChunks)
        {
            _waiting.Enqueue(chunk);
        }

        TakeWaiting();
    }

    /// <summary>Periodically tells the sender that a step is still running, or retries an unfinished installation.</summary>
    public void Tick()
    {
        if (++_ticks % settings.ElectionTicks != 0)
        {
            return;
        }

        if (_progress is { } reply)
        {
            send(reply);
        }
        else if (_unfinished is { } snapshot)
        {
            Flush(snapshot);
        }
        else if (_refused is { } chunk && _receiver.HasAllChunks)
        {
            Take(chunk);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _receiver.Dispose();

    private void TakeWaiting()
    {
        while (_progress is null && !IsUnfinished && _waiting.TryDequeue(out Message? chunk))
        {
            Begin(chunk);
        }
    }

    private void Begin(Message chunk)
    {
        if (chunk.Term < _raft.Term)
        {
            return;
        }

        try
        {
            if (chunk.Snapshot is { } begins)
            {
                context.JoinedCluster(begins.Configuration.ClusterId);
            }
        }
        catch (DiskFullException)
        {
            // The sender repeats the chunk, and there may be free space then.
            Wait();
            return;
        }

        Continue(chunk, _receiver.Take(chunk, components.State, _raft.WantsSnapshot));
    }

    private void Stored(Message chunk, StoreOutcome outcome)
    {
        if (chunk.Term < _raft.Term)
        {
            // The sender no longer leads, and this replica may.
            _receiver.Dispose();
            return;
        }

        Continue(chunk, _receiver.Stored(chunk, outcome, _raft.WantsSnapshot));
    }

    private void Continue(Message chunk, TakenChunk taken)
    {
        _refused = taken.Waits ? chunk : null;
        if (taken.Store is { } store)
        {
            RunStep(_receiver.ProgressReply(chunk), store, outcome => Stored(chunk, outcome));
        }
        else if (taken.Installed is { } metadata)
        {
            _unfinished = new TakenSnapshot(metadata, taken.Reply, _receiver.ProgressReply(chunk));
            Flush(_unfinished);
        }
        else if (taken.Waits)
        {
            Wait();
        }
        else if (taken.Reply is { } reply)
        {
            _waits &= reply.Index != SnapshotReceiver.AlreadyCommitted;
            send(reply);
        }
    }

    private void RunStep<T>(Message progress, Func<T> step, Action<T> completed)
    {
        (_progress, _ticks) = (progress, 0);
        work.Run(step, result =>
        {
            _progress = null;
            completed(result);
            TakeWaiting();
        });
    }

    private void Flush(TakenSnapshot snapshot) => RunStep(snapshot.Progress, TryFlush, isDurable => Finish(snapshot, isDurable));

    private bool TryFlush()
    {
        try
        {
            components.Engine.Flush();
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    private void Finish(TakenSnapshot snapshot, bool isDurable)
    {
        if (!isDurable)
        {
            Wait();
            return;
        }

        _unfinished = null;
        _waits = false;
        context.StateDiskFull = false;
        LogPosition position = snapshot.Metadata.Position;
        applier.StateReplaced();
        appender.Reset(position);
        _raft.SnapshotInstalled(snapshot.Metadata);
        trace.Installed(position);
        context.Events.SnapshotInstalled(components.Group, position);
        reporter.ReportApplied();
        if (snapshot.Reply is { } reply)
        {
            send(reply);
        }
    }

    private void Wait()
    {
        context.StateDiskFull = true;
        if (!_waits)
        {
            _waits = true;
            context.Events.SnapshotWaits(components.Group);
        }
    }
}
