using Lattice.Core.Catalog;
using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Holds back the inputs of a data group that would make its loop wait for the disk: all until their records are prefetched, and writes
/// and appends while the state engine is behind. Heartbeats and the other groups of the thread go on meanwhile. Clients and the leader
/// see a slow network, and send less. Used by the replica's loop.
/// </summary>
/// <param name="schedule">Requests a turn of the replica.</param>
internal sealed class InputGate(
    ReplicaComponents components,
    ReplicaInbox inbox,
    IReplicaContext context,
    TimeProvider time,
    Action schedule
)
{
    // Twice what a leader keeps in flight, which sends one more with each heartbeat. The inbox limits the requests.
    private const int MaxHeldAppends = 128;

    // Then the loop waits for the disk itself. If that hangs, the replica falls silent, and another one leads.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private readonly Queue<Held> _writes = new();
    private readonly Queue<Held> _queries = new();
    private bool _isOpen = components.Group == SystemCatalog.Group;
    private volatile bool _awaitsEngine;

    private readonly record struct Held(ReplicaInput Input, Prefetch? Prefetch, long Since);

    public bool IsHolding => _writes.Count + _queries.Count > 0;

    /// <summary>Lets all inputs pass from now on, so that a replica that has stopped can reject them.</summary>
    public void Open() => _isOpen = true;

    /// <summary>Takes the next input that may pass. Writes and appends keep their order.</summary>
    public bool TryTake(out ReplicaInput input)
    {
        if (TryRelease(_writes, out input) || TryRelease(_queries, out input))
        {
            return true;
        }

        while (inbox.TryTake(out input))
        {
            if (_isOpen || QueueFor(input) is not { } queue || !TryHold(queue, input))
            {
                return true;
            }
        }

        return false;
    }

    private Queue<Held>? QueueFor(ReplicaInput input) =>
        input switch
        {
            { Kind: ReplicaInputKind.Write } when components.Raft.Role == RaftRole.Leader => _writes,
            { Message.Kind: MessageKind.Append } => _writes,
            { Kind: ReplicaInputKind.Query or ReplicaInputKind.LocalQuery } => _queries,
            _ => null,
        };

    private bool TryHold(Queue<Held> queue, ReplicaInput input)
    {
        if (input.Message is not null && queue.Count >= MaxHeldAppends)
        {
            // As if the network had lost it: the leader sends it again.
            return true;
        }

        Prefetch? prefetch = context.Prefetcher.Begin(input, components.State, schedule);
        bool mustWait = prefetch is not null || (queue == _writes && (queue.Count > 0 || MustWaitForEngine()));
        if (mustWait)
        {
            queue.Enqueue(new Held(input, prefetch, time.GetTimestamp()));
        }

        return mustWait;
    }

    private bool TryRelease(Queue<Held> queue, out ReplicaInput input)
    {
        input = default;
        if (!queue.TryPeek(out Held first))
        {
            return false;
        }

        bool mustWait = !_isOpen && (first.Prefetch is { IsDone: false } || (queue == _writes && MustWaitForEngine()));
        if (mustWait && time.GetElapsedTime(first.Since) < LongestWait)
        {
            return false;
        }

        input = queue.Dequeue().Input;
        return true;
    }

    private bool MustWaitForEngine()
    {
        bool isBehind = components.Engine.IsBehind;
        if (isBehind && !_awaitsEngine)
        {
            _awaitsEngine = true;
            context.AfterStateFlush(() =>
            {
                _awaitsEngine = false;
                schedule();
            });
        }

        return isBehind;
    }
}
