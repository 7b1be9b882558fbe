namespace Lattice.Core.Consensus;

/// <summary>
/// Answers vote requests. A request names the incarnation of the voter in the candidate's configuration, and a replica with another
/// incarnation never grants it. A replica that lost its data can therefore not help to elect a leader that lacks acknowledged
/// entries. A newly promoted voter can vote before it knows of its promotion.
/// </summary>
internal sealed class Voting(RaftCore core)
{
    /// <summary>Value of <see cref="Message.HintIndex"/> in a reply if the sender knows of a cluster.</summary>
    public const ulong HeardOfCluster = 1;

    /// <summary>Answers a <see cref="MessageKind.PreVote"/>. Term and vote stay the same.</summary>
    public void OnPreVote(Message message)
    {
        if (IsBootstrapOfOthers(message))
        {
            Reply(message, MessageKind.PreVoteReply, granted: false, core.Term);
            return;
        }

        if (core.InLease)
        {
            return;
        }

        LearnCommit(message);
        bool granted = message.Term > core.Term && IsAddressed(message) && IsUpToDate(message);
        Reply(message, MessageKind.PreVoteReply, granted, granted ? message.Term : core.Term);
    }

    /// <summary>Whether a <see cref="MessageKind.Vote"/> of a later term may raise the term of this replica.</summary>
    public bool MayEnterTermOf(Message message) => IsAddressed(message) && (message.Transfer || !core.InLease);

    /// <summary>Rejects a <see cref="MessageKind.Vote"/>. While there is a leader, the request is ignored instead.</summary>
    public void Refuse(Message message)
    {
        if (IsBootstrapOfOthers(message) || !core.InLease)
        {
            Reply(message, MessageKind.VoteReply, granted: false, core.Term);
        }
    }

    /// <summary>Answers a <see cref="MessageKind.Vote"/> of the current term.</summary>
    public void OnVote(Message message)
    {
        LearnCommit(message);
        bool free = core.Vote == message.From || (core.Vote == 0 && core.Leader == 0);
        bool granted = free && IsAddressed(message) && IsUpToDate(message);
        if (granted)
        {
            core.VoteFor(message.From);
            core.ResetElectionTimer();
        }

        Reply(message, MessageKind.VoteReply, granted, core.Term);
    }

    /// <summary>
    /// Answers a <see cref="MessageKind.RecoveryVote"/>. With term 0 it only reports whether this replica agrees; otherwise it may
    /// vote in that term. Every configured voter has to agree, so the winner's log holds every entry that any of them still has.
    /// </summary>
    public void OnRecoveryVote(Message message)
    {
        RecoveryAnswerKind answer = EvaluateRecovery(message);
        bool votes = message.Term != 0;
        if (votes && answer == RecoveryAnswerKind.Agrees)
        {
            if (message.Term > core.Term)
            {
                core.BecomeFollower(message.Term, 0);
            }

            if (message.Term < core.Term || (core.Vote != 0 && core.Vote != message.From))
            {
                answer = RecoveryAnswerKind.Voted;
            }
            else
            {
                core.HeardOfCluster = true;
                core.VoteFor(message.From);
                core.ResetElectionTimer();
            }
        }

        LogPosition last = core.Log.Last;
        bool isIntactVoter = core.PassiveKind == RaftRole.Follower && !core.Configuration.IsEmpty;
        var reply = new Message(MessageKind.RecoveryVoteReply, core, message.From)
        {
            Term = message.Term,
            Index = last.Index,
            LogTerm = last.Term,
            Commit = isIntactVoter ? (ulong)(core.Configuration.Voters.Count / 2) + 1 : 0,
            HintTerm = core.Term,
            HintIndex = (ulong)answer,
            Reject = answer != RecoveryAnswerKind.Agrees,
            Context = message.Context,
        };
        if (votes)
        {
            core.Outbox.SendAfterPersist(reply);
        }
        else
        {
            core.Outbox.Send(reply);
        }
    }

    private RecoveryAnswerKind EvaluateRecovery(Message message)
    {
        if (core.InLease)
        {
            return RecoveryAnswerKind.HasLeader;
        }

        if (core.PassiveKind == RaftRole.Removed)
        {
            return RecoveryAnswerKind.Removed;
        }

        if (IsUpToDate(message))
        {
            return RecoveryAnswerKind.Agrees;
        }

        core.Recovery.Seek();
        return RecoveryAnswerKind.MoreAdvanced;
    }

    private bool IsBootstrapOfOthers(Message message) => message.IsBootstrap && !core.CanBootstrap;

    // In a bootstrap, nodes vote only for nodes with the same bootstrap peers. Otherwise the request must name the incarnation of
    // this replica.
    private bool IsAddressed(Message message) =>
        message.IsBootstrap ? core.CanBootstrap && message.HintTerm == core.BootstrapPeersHash : message.HintIndex == core.Incarnation;

    private void LearnCommit(Message message)
    {
        if (!message.IsBootstrap)
        {
            core.LearnCommit(message);
        }
    }

    private bool IsUpToDate(Message message) => new LogPosition(message.Index, message.LogTerm).IsAtLeast(core.Log.Last);

    private void Reply(Message message, MessageKind kind, bool granted, ulong term)
    {
        LogPosition committed = core.Log.Committed;
        var reply = new Message(kind, core, message.From)
        {
            Term = term,
            Reject = !granted,

            // A replica that lost its log and belongs to no cluster does not prevent a bootstrap.
            IsBootstrap = !core.BelongsToCluster,
            HintIndex = core.HeardOfCluster ? HeardOfCluster : 0,
            Commit = committed.Index,
            HintTerm = committed.Term,

            // The vote is for the log of this incarnation, not for a later incarnation of the same node.
            Context = message.FromIncarnation,
        };
        if (kind == MessageKind.VoteReply)
        {
            core.Outbox.SendAfterPersist(reply);
        }
        else
        {
            core.Outbox.Send(reply);
        }
    }
}
