using Lattice.Core.Consensus;
using Lattice.Core.State;

namespace Lattice.Core.Replication;

/// <summary>
/// Snapshot streams of a leader to followers behind its log, at most one per follower. Chunks and replies bypass Raft, which only
/// learns how a stream ended.
/// </summary>
internal sealed class SnapshotStreams(
    ReplicaSettings settings,
    CopyWork work,
    ulong firstStream,
    Action<Message> send,
    Action<int, bool> ended
) : IDisposable
{
    private readonly Dictionary<int, SnapshotSender> _senders = [];
    private ulong _lastStream = firstStream;
    private Member _lastReceiver;

    public int Count => _senders.Count;

    public bool IsSendingTo(int node) => _senders.ContainsKey(node);

    /// <summary>Starts a stream of the current state.</summary>
    /// <param name="to">The receiver, with its incarnation.</param>
    /// <param name="state">The state.</param>
    /// <param name="canWait">Whether the group has all its replicas without the receiver.</param>
    public void Begin(Member to, StateMachine state, bool canWait)
    {
        // A second stream is not throttled: the first may have taken so long that the log no longer continues it.
        bool isThrottled = canWait && _lastReceiver != to;
        _lastReceiver = to;
        _senders.Add(to.Node, new SnapshotSender(settings, work, state.OpenSnapshot(), to.Node, ++_lastStream, send, isThrottled));
    }

    /// <summary>Handles a follower's acknowledgement.</summary>
    public void Acknowledge(Message reply)
    {
        if (_senders.TryGetValue(reply.From, out SnapshotSender? sender))
        {
            sender.Acknowledge(reply);
            EndIfOver(reply.From, sender);
        }
    }

    public void Tick()
    {
        foreach ((int to, SnapshotSender sender) in _senders)
        {
            sender.Tick();
            EndIfOver(to, sender);
        }
    }

    /// <summary>Ends all streams, because leadership is lost.</summary>
    public void EndSending()
    {
        foreach ((int to, SnapshotSender sender) in _senders)
        {
            sender.Dispose();
            work.EndStream(to);
        }

        _senders.Clear();
    }

    public void Dispose() => EndSending();

    private void EndIfOver(int to, SnapshotSender sender)
    {
        if (sender.Done || sender.Failed)
        {
            _senders.Remove(to);
            sender.Dispose();
            work.EndStream(to);
            ended(to, !sender.Failed);
        }
    }
}
