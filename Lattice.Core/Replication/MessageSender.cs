using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>Sends a replica's messages to the other nodes. Replaces Raft's snapshot message by a stream of the snapshot.</summary>
internal sealed class MessageSender : IDisposable
{
    private readonly ReplicaComponents _components;
    private readonly IReplicaTransport _transport;
    private readonly ReplicaDiskSpace _diskSpace;
    private readonly LogRetention _retention;
    private readonly LeaderBalancer _balancer;
    private readonly MembershipController _membership;
    private readonly ReplicaTrace _trace;
    private readonly SnapshotStreams _streams;
    private readonly CopyWork _copies;

    public MessageSender(
        ReplicaComponents components,
        ReplicaSettings settings,
        TimeProvider time,
        IReplicaTransport transport,
        ReplicaDiskSpace diskSpace,
        LogRetention retention,
        LeaderBalancer balancer,
        MembershipController membership,
        ReplicaTrace trace,
        CopyWork copies
    )
    {
        _components = components;
        _transport = transport;
        _diskSpace = diskSpace;
        _retention = retention;
        _balancer = balancer;
        _membership = membership;
        _trace = trace;
        _copies = copies;

        // Stream numbers must be unique across restarts. Otherwise a receiver could mix the chunks of two snapshots.
        ulong firstStream = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds() << 16;
        _streams = new SnapshotStreams(settings, copies, firstStream, SendOutsideRaft, StreamEnded);
    }

    /// <summary>Whether a snapshot is being sent.</summary>
    public bool IsStreaming => _streams.Count > 0;

    /// <summary>Sends messages that had to wait for the log to become durable.</summary>
    public void SendPersisted(IReadOnlyList<Message> messages)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            _trace.Sends(messages[i]);
            _transport.Send(_components.Group, messages[i]);
        }
    }

    /// <summary>Sends messages that need not wait, and starts the requested snapshot streams.</summary>
    public void Send(IReadOnlyList<Message> messages, EntryApplier applier, Hibernation hibernation)
    {
        for (int i = 0; i < messages.Count; i++)
        {
            if (messages[i].Kind != MessageKind.Snapshot)
            {
                _trace.Sends(messages[i]);
                _transport.Send(_components.Group, hibernation.Mark(_balancer.Mark(_diskSpace.Mark(_retention.Mark(messages[i])))));
            }
            else if (!applier.MayServe)
            {
                // An unconfirmed state must not be copied to other replicas. Raft requests the snapshot again.
                applier.Exchange?.NeedsSnapshot(messages[i].To);
                _components.Raft.ReportSnapshot(messages[i].To, success: false);
            }
            else if (!_streams.IsSendingTo(messages[i].To))
            {
                BeginStream(messages[i].To);
            }
        }
    }

    /// <summary>Sends a message that does not belong to the Raft protocol.</summary>
    public void SendOutsideRaft(Message message)
    {
        _trace.Sends(message);
        _transport.Send(
            _components.Group,
            message with
            {
                From = _components.Node,
                FromIncarnation = _components.Incarnation,
                Term = _components.Raft.Term,
            }
        );
    }

    /// <summary>Sends the queued messages immediately, instead of together with the next ones of this node's groups.</summary>
    public void Flush() => _transport.Flush();

    /// <summary>Handles a follower's acknowledgement of a snapshot chunk.</summary>
    public void Acknowledge(Message reply) => _streams.Acknowledge(reply);

    public void Tick() => _streams.Tick();

    /// <summary>Ends all snapshot streams, because leadership is lost or the state is wrong.</summary>
    public void EndStreams() => _streams.EndSending();

    public void Dispose() => _streams.Dispose();

    private void BeginStream(int to)
    {
        if (!_copies.TryBeginStream(to, smallBytes: _components.Wal.Options.SegmentBytes))
        {
            // Raft requests the snapshot again with the member's next heartbeat reply.
            _components.Raft.ReportSnapshot(to, success: false);
            return;
        }

        var member = new Member(to, _components.Raft.Configuration.IncarnationOf(to));
        _streams.Begin(member, _components.State, canWait: _membership.IsCompleteWithout(_components.Raft, to));
        _trace.SnapshotStarted(to, _components.State.Applied.Index);
    }

    private void StreamEnded(int to, bool delivered)
    {
        _trace.SnapshotEnded(to, delivered);
        _components.Raft.ReportSnapshot(to, delivered);
    }
}
