namespace Lattice.Core.Consensus;

internal sealed class LeaderRole : Role
{
    private readonly Replicator _replicator;
    private readonly LeaderReads _reads;
    private readonly LeadershipTransfer _transfer;
    private readonly LeaderProposals _proposals;
    private int _heartbeatElapsed;
    private bool _heartbeatDue;
    private bool _isQuiescenceAnnounced;
    private ulong _firstIndex;

    public LeaderRole(RaftCore core, bool holdUntilPersisted)
        : base(core)
    {
        _replicator = new Replicator(core, holdUntilPersisted);
        _reads = new LeaderReads(core, _replicator);
        _transfer = new LeadershipTransfer(core, _replicator, _reads);
        _proposals = new LeaderProposals(core, _replicator, _transfer);
    }

    // Ticks of a quiescent group are delivered in batches. Every batch has to send a heartbeat, even if a read has taken some of
    // its ticks. With half the interval, only a heartbeat that was just sent covers two batches.
    private int QuiescentHeartbeatTicks => Math.Max(Core.Options.QuiescentTicks / 2, Core.Options.HeartbeatTicks);

    /// <summary>A replica that won with its own vote alone reports itself as a candidate until that vote is durable.</summary>
    public override RaftRole Kind => IsEstablished ? RaftRole.Leader : RaftRole.Candidate;

    public override bool HasWork => _heartbeatDue || _replicator.HasWork || _reads.HasWork;

    public override bool IsQuiescent => _isQuiescenceAnnounced && _replicator.IsQuiescent;

    public override bool CanHibernate => IsQuiescent && _transfer.Target == 0 && _replicator.AreAllActive;

    /// <summary>Whether the vote that elected this leader is durable, so that a crash cannot erase it.</summary>
    public bool IsEstablished => !_replicator.IsHeld;

    public LeadershipTransfer Transfer => _transfer;

    public LeaderProposals Proposals => _proposals;

    public Replicator Replicator => _replicator;

    /// <summary>Appends the first entry of the term and starts replication.</summary>
    public void Begin(Configuration? first, ulong recoveredAtUs)
    {
        _firstIndex = _proposals.Begin(first, recoveredAtUs).Index;
        _replicator.Reconfigure();
    }

    public override void Tick()
    {
        if (!_replicator.HasQuorumContact)
        {
            // No contact to a majority, which may have elected another leader: step down before a client reads stale data.
            Core.BecomeFollower(Core.Term, 0);
            return;
        }

        _transfer.Tick();
        _proposals.LeaveJoint();
        _replicator.Tick();
        if (++_heartbeatElapsed >= (IsQuiescent ? QuiescentHeartbeatTicks : Core.Options.HeartbeatTicks))
        {
            _heartbeatElapsed = 0;
            _isQuiescenceAnnounced = _replicator.IsQuiescent;
            _heartbeatDue = _replicator.HasMembers;
        }
    }

    public override void OnTicksSkipped(long ticks, Func<int, int> silentTicksOf) => _replicator.OnTicksSkipped(silentTicksOf);

    public override void WakePeers() => _replicator.SendHeartbeats(_reads.Round, canWait: false);

    public override void Step(Message message)
    {
        if (message.Kind == MessageKind.VoteReply)
        {
            AcceptLateBootstrapPeer(message);
            return;
        }

        if (_replicator.Hear(message) is not { } member)
        {
            return;
        }

        switch (message.Kind)
        {
            case MessageKind.AppendReply:
                _replicator.OnAppendReply(member, message);
                AfterProgress();
                break;
            case MessageKind.HeartbeatReply:
                _replicator.OnHeartbeatReply(member);
                _reads.OnHeartbeatReply(member, message);
                break;
            case MessageKind.ReadIndex:
                _reads.Add(new PendingRead(message.From, message.Context, message.HintIndex));
                break;
            default:
                // A reply to an earlier role of this replica.
                break;
        }
    }

    /// <summary>Handles a replica's request to join.</summary>
    public void OnJoin(Message message)
    {
        if (Core.Configuration.Accepts(message.From, message.FromIncarnation))
        {
            // Already accepted; the replica does not know it yet.
            if (_replicator.Hear(message) is { } member)
            {
                _replicator.OnHeartbeatReply(member);
            }

            return;
        }

        Core.Outbox.Join(new Member(message.From, message.FromIncarnation));
    }

    /// <summary>Called when the transport reports that a member is down.</summary>
    public void OnPeerDown(int node)
    {
        _replicator.Find(node)?.Pause();
        _transfer.Lost(node);
    }

    public override void ReadIndex(ulong context) => _reads.Add(new PendingRead(Core.Node, context, Core.Nonce));

    public override void OnPersisted()
    {
        bool held = _replicator.IsHeld;
        _replicator.OnPersisted(_firstIndex);
        if (held && IsEstablished)
        {
            Core.EstablishLeader();
        }

        AfterProgress();
    }

    public override void OnConfiguration()
    {
        _replicator.Reconfigure();
        if (_firstIndex == 0)
        {
            return;
        }

        if (!Core.IsAcceptedVoter)
        {
            StepDown();
            return;
        }

        _proposals.LeaveJoint();
        AfterProgress();
    }

    public override void Flush()
    {
        if (_heartbeatDue)
        {
            // One heartbeat covers all ticks of a batch.
            _heartbeatDue = false;
            _replicator.SendHeartbeats(_reads.Round, canWait: true);
        }

        _replicator.Flush();
        _reads.Flush();
    }

    public override void Leave() => _reads.RefuseAll();

    private void AfterProgress()
    {
        if (_replicator.Commit())
        {
            _proposals.LeaveJoint();
        }

        _transfer.Advance();
    }

    /// <summary>Steps down after a committed change has removed this leader from the voters.</summary>
    private void StepDown()
    {
        // The others learn that the change is committed, and one of them campaigns at once.
        _replicator.Flush();
        if (_replicator.CaughtUpVoter() is { } heir)
        {
            _transfer.Tell(heir);
        }

        Core.BecomeFollower(Core.Term, 0);
    }

    /// <summary>Accepts a bootstrap peer whose vote arrived after the bootstrap was decided.</summary>
    private void AcceptLateBootstrapPeer(Message message)
    {
        if (
            message is { IsBootstrap: true, Reject: false }
            && Core.Configuration.IsVoter(message.From)
            && Core.Configuration.IncarnationOf(message.From) == 0
        )
        {
            Core.Outbox.Join(new Member(message.From, message.FromIncarnation));
        }
    }
}
