namespace Lattice.Core.Consensus;

/// <summary>
/// Follows a leader and appends its entries. If the leader falls silent, the replica campaigns or asks to join. This is also the
/// role of learners, recovering replicas and removed replicas.
/// </summary>
internal sealed class FollowerRole(RaftCore core) : Role(core)
{
    private readonly List<(ulong Context, int Age)> _forwarded = [];
    private int _ticksSinceJoin;
    private bool _hasTimeoutNow;
    private bool _leaderExpectsOtherIncarnation;
    private bool _isLeaderQuiescent;
    private ulong _answeredRound;

    public override RaftRole Kind => Core.PassiveKind;

    public override bool IsQuiescent => _isLeaderQuiescent && Core.Leader != 0 && Core.Log.Commit == Core.Log.LastIndex;

    public override bool CanHibernate => IsQuiescent && !_leaderExpectsOtherIncarnation && _forwarded.Count == 0;

    public override void OnTicksSkipped(long ticks, Func<int, int> silentTicksOf)
    {
        if (Core.Leader != 0)
        {
            // Never more than without hibernation: the leader's lease relies on that.
            Core.ElectionElapsed = (int)Math.Min(Core.ElectionElapsed + ticks, silentTicksOf(Core.Leader) - Core.Options.QuiescentTicks);
        }
    }

    public override void WakePeers()
    {
        if (Core.Leader != 0)
        {
            // Without a round and a tick, the reply confirms neither a read nor a lease.
            Core.Outbox.Send(new Message(MessageKind.HeartbeatReply, Core, Core.Leader) { Term = Core.Term });
        }
    }

    public override void Tick()
    {
        AgeReads();
        _hasTimeoutNow = false;
        if (Core.Leader != 0 && _leaderExpectsOtherIncarnation && ++_ticksSinceJoin >= Core.Options.ElectionTicks)
        {
            // The leader's configuration names another incarnation of this node, so the acknowledgements of this one do not count.
            _ticksSinceJoin = 0;
            Core.Search.AskToJoin();
        }

        if (++Core.ElectionElapsed >= Core.ElectionTimeout + (Core.Leader != 0 ? Core.Options.ElectionBackoffTicks() : 0))
        {
            Core.Search.OnElectionTimeout();
        }
    }

    public override void Step(Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.TimeoutNow:
                _hasTimeoutNow = true;
                CampaignAfterTimeoutNow();
                break;
            case MessageKind.ReadIndexReply:
                TakeReadIndex(message);
                break;
            case MessageKind.ReadIndex:
                Core.Outbox.Send(
                    Reply(message, MessageKind.ReadIndexReply) with
                    {
                        Reject = true,
                        Context = message.Context,
                        HintIndex = message.HintIndex,
                    }
                );
                break;
            default:
                // A reply to an earlier role of this replica.
                break;
        }
    }

    public void OnLeaderMessage(Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.Append:
                OnAppend(message);
                break;
            case MessageKind.Heartbeat:
                _leaderExpectsOtherIncarnation = message.HintTerm != Core.Incarnation;
                _isLeaderQuiescent = message.Index > 0;
                Core.ElectionElapsed = -(int)Math.Min(message.Index, (ulong)Core.Options.ElectionTicks);

                // Limited to this log: a replica whose disk ignores syncs may hold less than it acknowledged.
                Core.Log.CommitTo(Math.Min(message.Commit, Core.Log.LastIndex));

                // Reads wait for the replies to a new round. Replies to a periodic heartbeat may be delayed.
                bool isKnown = message.Context == _answeredRound;
                _answeredRound = message.Context;
                Core.Outbox.Send(
                    Reply(message, MessageKind.HeartbeatReply) with
                    {
                        Context = message.Context,
                        HintIndex = message.HintIndex,
                        IsDeferrable = isKnown,
                    }
                );
                break;
            default:
                // A snapshot stream starts. The replica receives its chunks and reports the installation.
                break;
        }
    }

    public override void ReadIndex(ulong context)
    {
        if (Core.Leader == 0 || _forwarded.Count >= Core.Options.MaxPendingReads)
        {
            Core.Outbox.Answer(new ReadState(context, 0));
            return;
        }

        _forwarded.Add((context, 0));
        Core.Outbox.Send(
            new Message(MessageKind.ReadIndex, Core, Core.Leader)
            {
                Term = Core.Term,
                Context = context,
                HintIndex = Core.Nonce,
            }
        );
    }

    public override void OnConfiguration() => CampaignAfterTimeoutNow();

    /// <summary>Rejects the forwarded reads: the old leader will not answer them.</summary>
    public void OnLeaderChanged() => RefuseReads();

    public override void Leave() => RefuseReads();

    private void CampaignAfterTimeoutNow()
    {
        // A committed configuration that is not applied yet prevents the campaign. A leader that removes itself from the group
        // commits the change and transfers leadership at the same moment.
        if (_hasTimeoutNow && Core.CanCampaign)
        {
            _hasTimeoutNow = false;
            Core.BecomeCandidate(CampaignKind.Transfer);
        }
    }

    private void OnAppend(Message message)
    {
        RaftLog log = Core.Log;
        LogRules.CheckAppend(message);
        var previous = new LogPosition(message.Index, message.LogTerm);
        if (previous.Index < log.Commit && log.TryTerm(previous.Index, out ulong own))
        {
            LogRules.AgreesWithCommitted(message.From, previous, own);
        }

        if (previous.Index < log.FirstIndex - 1)
        {
            // The entry is committed and compacted here, so the leader holds it, too. The reply tells it how far the logs agree.
            Acknowledge(message, log.Commit);
            return;
        }

        if (!log.Contains(previous))
        {
            LogPosition hint = log.LastNotBeyond(Math.Min(previous.Index, log.LastIndex), previous.Term);
            Core.Outbox.Send(
                Reply(message, MessageKind.AppendReply) with
                {
                    Reject = true,
                    Index = previous.Index,
                    HintIndex = hint.Index,
                    HintTerm = hint.Term,
                }
            );
            return;
        }

        _isLeaderQuiescent &= message.Entries.Count == 0;
        Core.Merge(message.Entries, message.From);
        ulong last = previous.Index + (ulong)message.Entries.Count;

        // Only entries confirmed by this message may be committed. Later ones in the log may come from a former leader.
        log.CommitTo(Math.Min(message.Commit, last));
        if (message.Context != Replicator.CommitNotice)
        {
            Acknowledge(message, last);
        }
    }

    private void Acknowledge(Message message, ulong index) =>
        Core.Outbox.SendAfterPersist(
            Reply(message, MessageKind.AppendReply) with
            {
                Index = index,

                // The leader compares it with its own log, so that a replica of another history never counts.
                LogTerm = Core.Log.Term(index),
            }
        );

    private Message Reply(Message message, MessageKind kind) =>
        new()
        {
            Kind = kind,
            From = Core.Node,
            FromIncarnation = Core.Incarnation,
            To = message.From,
            Term = Core.Term,
        };

    private void TakeReadIndex(Message message)
    {
        int place = _forwarded.FindIndex(read => read.Context == message.Context);
        if (message.HintIndex == Core.Nonce && place >= 0)
        {
            _forwarded.RemoveAt(place);
            bool isRefused = message.Reject || HasOtherHistoryAt(message.Index);
            Core.Outbox.Answer(new ReadState(message.Context, isRefused ? 0 : message.Index));
        }
    }

    /// <summary>
    /// Whether this replica has reached a read index with entries of a history that the cluster abandoned at a restore. The leader's
    /// entries from the read index on are of its own term, and it answers only the members in its log.
    /// </summary>
    private bool HasOtherHistoryAt(ulong readIndex) =>
        Core.Log.Commit >= readIndex && (Core.Log.Committed.Term != Core.Term || !Core.Configuration.Accepts(Core.Node, Core.Incarnation));

    private void AgeReads()
    {
        for (int i = _forwarded.Count - 1; i >= 0; i--)
        {
            (ulong context, int age) = _forwarded[i];
            if (age + 1 >= Core.Options.ElectionTicks)
            {
                _forwarded.RemoveAt(i);
                Core.Outbox.Answer(new ReadState(context, 0));
            }
            else
            {
                _forwarded[i] = (context, age + 1);
            }
        }
    }

    private void RefuseReads()
    {
        foreach ((ulong context, _) in _forwarded)
        {
            Core.Outbox.Answer(new ReadState(context, 0));
        }

        _forwarded.Clear();
    }

    /// <summary>Tells the leader how far this log is committed.</summary>
    public void AcknowledgeCommitted()
    {
        if (Core.Leader != 0)
        {
            LogPosition committed = Core.Log.Committed;
            Core.Outbox.SendAfterPersist(
                new Message(MessageKind.AppendReply, Core, Core.Leader)
                {
                    Term = Core.Term,
                    Index = committed.Index,
                    LogTerm = committed.Term,
                }
            );
        }
    }
}
