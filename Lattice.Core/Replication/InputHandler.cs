using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Core.Replication;

/// <summary>Steps a replica on a tick, a request, or a message of a peer. Used by the replica's loop.</summary>
internal sealed class InputHandler(
    RaftNode raft,
    IReplicaContext context,
    ReplicaTrace trace,
    ReplicaDiskSpace diskSpace,
    LogRetention retention,
    LeaderBalancer balancer,
    MembershipController membership,
    ClientRequests requests,
    MessageSender sender,
    EntryApplier applier,
    SnapshotInstallation installation,
    ReplicaReporter reporter
)
{
    /// <param name="isLast">Whether no further tick is due. Work that does not count ticks is done only then.</param>
    public void OnTick(bool isLast)
    {
        installation.Tick();
        if (installation.IsUnfinished)
        {
            return;
        }

        raft.Tick();
        if (isLast)
        {
            reporter.Tick();
            requests.UpdateClocks();
            requests.TickWatches(applier);
        }

        trace.Observe(raft);
        applier.Exchange?.Tick(raft.Configuration);
        if (applier.Exchange?.TakeUndecided() is { } undecided)
        {
            applier.RepeatHeld();
            context.Events.Undecided(undecided);
        }

        applier.ApplyHeld();
        reporter.ReportApplied();
        requests.Tick();
        if (raft.Role == RaftRole.Leader && !requests.IsStopped)
        {
            diskSpace.Tick(raft);
            retention.TickAsLeader();
            membership.TickAsLeader(raft);
            balancer.Tick(raft);
            requests.ExpireRecords();
        }
        else if (raft.Leader == 0)
        {
            membership.TickWithoutLeader(raft);
        }

        sender.Tick();
    }

    public void OnRequest(ReplicaInput request) => requests.Take(request, applier);

    public void OnMessage(Message message)
    {
        if (installation.IsUnfinished)
        {
            // As if the network had lost it: the peer sends it again.
            return;
        }

        trace.Receives(message);
        switch (message.Kind)
        {
            case MessageKind.SnapshotChunk:
                installation.Take(message);
                break;
            case MessageKind.SnapshotChunkReply:
                sender.Acknowledge(message);
                break;
            case MessageKind.Digest:
                OnDigest(message);
                break;
            case MessageKind.Heartbeat:
                retention.OnHeartbeat(message);
                raft.Step(message);
                break;
            case MessageKind.HeartbeatReply:
                diskSpace.OnHeartbeatReply(message);
                balancer.OnHeartbeatReply(message);
                raft.Step(message);
                break;
            case MessageKind.Join:
                applier.Exchange?.Joins(message.From, message.FromIncarnation, raft.Configuration);
                raft.Step(message);
                break;
            default:
                raft.Step(message);
                break;
        }
    }

    private void OnDigest(Message message)
    {
        if (applier.Exchange is { } exchange)
        {
            exchange.Receive(message, raft.Configuration);
            applier.ApplyHeld();
            reporter.ReportApplied();
            requests.Answer(applier);
        }
        else
        {
            applier.Responder!.Take(message);
        }
    }
}
