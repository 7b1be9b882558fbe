namespace Lattice.Core.Consensus;

/// <summary>
/// Serves the reads of a leader, either by a heartbeat round that a majority answers or from its lease. Both need a committed entry
/// of the current term. Until then the commit index may be behind the entries that the previous leader acknowledged.
/// </summary>
internal sealed class LeaderReads
{
    private readonly RaftCore _core;
    private readonly Replicator _replicator;
    private readonly ReadIndexQueue _queue;
    private readonly Func<int, ulong> _roundOf;
    private readonly Func<int, ulong> _answeredTickOf;
    private ulong _round;
    private bool _isLeaseDisabled;

    public LeaderReads(RaftCore core, Replicator replicator)
    {
        _core = core;
        _replicator = replicator;
        _queue = new ReadIndexQueue(core.Options.MaxPendingReads);
        _roundOf = node => node == core.Node ? _round : replicator.Find(node)?.AnsweredRound ?? 0;
        _answeredTickOf = node => node == core.Node ? (ulong)core.Ticks : replicator.Find(node)?.AnsweredTick ?? 0;
    }

    /// <summary>Whether waiting reads can be served.</summary>
    public bool HasWork => _queue.HasWaiting && HasCommittedInTerm;

    public ulong Round => _round;

    private bool HasCommittedInTerm => _core.Log.Term(_core.Log.Commit) == _core.Term;

    private bool HasLease =>
        _core.Options.LeaseReads
        && !_isLeaseDisabled
        && (ulong)_core.Ticks < _replicator.Quorum.Agreed(_answeredTickOf) + (ulong)_core.Options.LeaseTicks;

    public void Add(PendingRead read)
    {
        if (!_queue.TryAdd(read))
        {
            Answer(read, 0);
        }
    }

    /// <summary>
    /// Disables the lease for the rest of the term. Called when another replica is told to campaign, because its voters ignore the
    /// lease. The message may arrive at any later time.
    /// </summary>
    public void DisableLease() => _isLeaseDisabled = true;

    /// <summary>Serves all waiting reads from the lease, or starts one heartbeat round for them.</summary>
    public void Flush()
    {
        if (!HasWork)
        {
            return;
        }

        if (HasLease)
        {
            _queue.Begin(_round, _core.Log.Commit);
            AnswerConfirmed(_round);
            return;
        }

        _queue.Begin(++_round, _core.Log.Commit);
        _replicator.SendHeartbeats(_round, canWait: false);
        Confirm();
    }

    public void OnHeartbeatReply(Progress member, Message message)
    {
        member.AnsweredTick = Math.Max(member.AnsweredTick, message.HintIndex);
        if (message.Context > member.AnsweredRound)
        {
            member.AnsweredRound = message.Context;
            Confirm();
        }
    }

    /// <summary>
    /// Rejects this replica's own reads after leadership was lost. Reads of followers time out or are retried at the next leader.
    /// </summary>
    public void RefuseAll()
    {
        foreach (PendingRead read in _queue.Clear())
        {
            if (read.Origin == _core.Node)
            {
                Answer(read, 0);
            }
        }
    }

    private void Confirm() => AnswerConfirmed(_replicator.Quorum.Agreed(_roundOf));

    private void AnswerConfirmed(ulong confirmed)
    {
        while (_queue.Confirmed(confirmed, out ulong index) is { } reads)
        {
            foreach (PendingRead read in reads)
            {
                Answer(read, index);
            }
        }
    }

    private void Answer(PendingRead read, ulong index)
    {
        if (read.Origin == _core.Node)
        {
            _core.Outbox.Answer(new ReadState(read.Context, index));
            return;
        }

        _core.Outbox.Send(
            new Message(MessageKind.ReadIndexReply, _core, read.Origin)
            {
                Term = _core.Term,
                Index = index,
                Reject = index == 0,
                Context = read.Context,
                HintIndex = read.Nonce,
            }
        );
    }
}
