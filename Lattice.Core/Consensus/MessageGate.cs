namespace Lattice.Core.Consensus;

/// <summary>
/// Checks every message before a role processes it: the rules for terms (Raft paper, 5.1), and which senders may raise the term. A
/// message of a partitioned, removed or wiped replica must not depose a leader.
/// </summary>
internal sealed class MessageGate(RaftCore core)
{
    /// <summary>A committed entry at which this node is not a member, as a leader reported; index 0: none.</summary>
    public LogPosition RemovedAt { get; private set; }

    public void Step(Message message)
    {
        if (message.Term >= core.Term || core.Configuration.Accepts(message.From, message.FromIncarnation))
        {
            // A replica left over from an abandoned history must not stop this one with messages about past terms.
            core.Monitor.Hear(message);
        }

        core.NoteSender(message);
        if (core.Role is LeaderRole && core.Configuration.Removed.Contains(message.From) && !core.Configuration.IsMember(message.From))
        {
            TellRemoved(message.From);
            return;
        }

        switch (message.Kind)
        {
            case MessageKind.Join:
                (core.Role as LeaderRole)?.OnJoin(message);
                break;
            case MessageKind.Removed:
                OnRemoved(message);
                break;
            case MessageKind.PreVote:
                core.Voting.OnPreVote(message);
                break;
            case MessageKind.Vote:
                OnVote(message);
                break;
            case MessageKind.RecoveryVote:
                core.Voting.OnRecoveryVote(message);
                break;
            case MessageKind.RecoveryVoteReply:
                OnRecoveryVoteReply(message);
                break;
            case MessageKind.Append or MessageKind.Heartbeat or MessageKind.Snapshot:
                OnLeaderMessage(message);
                break;
            case MessageKind.SnapshotChunk or MessageKind.SnapshotChunkReply:
                throw new ArgumentException($"Messages of kind {message.Kind} are handled by the replica, not by Raft.", nameof(message));
            default:
                OnOther(message);
                break;
        }
    }

    private void OnVote(Message message)
    {
        if (message.Term > core.Term)
        {
            if (!core.Voting.MayEnterTermOf(message))
            {
                core.Voting.Refuse(message);
                return;
            }

            core.BecomeFollower(message.Term, 0);
        }
        else if (message.Term < core.Term)
        {
            core.Voting.Refuse(message);
            return;
        }

        core.Voting.OnVote(message);
    }

    private void OnRecoveryVoteReply(Message message)
    {
        if (message.Term == 0)
        {
            core.Recovery.OnAnswer(message);
        }
        else if (message.Term == core.Term)
        {
            core.Role.Step(message);
        }
    }

    private void OnLeaderMessage(Message message)
    {
        if (message.Term < core.Term)
        {
            // The sender no longer leads, or this replica reached a later term alone. The reply tells the sender the term, because
            // the two would never agree otherwise. The sender ignores it unless this replica is an accepted member.
            core.Outbox.Send(
                new Message(MessageKind.AppendReply, core, message.From)
                {
                    Term = core.Term,
                    Index = message.Index,
                    Reject = true,
                }
            );
            return;
        }

        if (message.Term > core.Term)
        {
            core.BecomeFollower(message.Term, message.From);
        }

        core.ObserveLeader(message.From);
        ((FollowerRole)core.Role).OnLeaderMessage(message);
    }

    private void OnOther(Message message)
    {
        if (message.Term == core.Term)
        {
            core.Role.Step(message);
        }
        else if (message.Kind is MessageKind.PreVoteReply or MessageKind.VoteReply && ConcernsCampaign(message))
        {
            core.Role.Step(message);
        }
        else if (message.Term > core.Term)
        {
            OnLaterTerm(message);
        }
    }

    // A granted pre-vote carries the term that the candidate would enter. In a bootstrap, news of an existing cluster counts in any term.
    private bool ConcernsCampaign(Message message) =>
        core.Role is CandidateRole
        && (
            (message is { Kind: MessageKind.PreVoteReply, Reject: false } && message.Term == core.Term + 1)
            || (core.CanBootstrap && !message.IsBootstrap)
        );

    private void OnLaterTerm(Message message)
    {
        switch (message.Kind)
        {
            case MessageKind.PreVoteReply when !message.Reject:
                // The term that this replica would have entered. It has a leader again or no longer campaigns.
                break;
            case MessageKind.TimeoutNow:
                core.BecomeFollower(message.Term, 0);
                core.Role.Step(message);
                break;
            case MessageKind.AppendReply
            or MessageKind.HeartbeatReply
            or MessageKind.VoteReply
            or MessageKind.PreVoteReply when Counts(message):
                core.BecomeFollower(message.Term, 0);
                break;
            default:
                // A read request of a later term cannot be served, and senders that do not count must not raise the term.
                break;
        }
    }

    private bool Counts(Message message) =>
        core.CanBootstrap ? message.IsBootstrap : core.Configuration.Accepts(message.From, message.FromIncarnation);

    private void OnRemoved(Message message)
    {
        RemovedAt = new LogPosition(message.Index, message.LogTerm);
        if (message.Term >= core.Term)
        {
            core.MarkRemoved();
        }
    }

    private void TellRemoved(int node)
    {
        // A configuration that is not applied yet may add the node again.
        LogPosition without = core.Configurations.HasPending ? default : core.Log.Committed;
        core.Outbox.Send(
            new Message(MessageKind.Removed, core, node)
            {
                Term = core.Term,
                Index = without.Index,
                LogTerm = without.Term,
            }
        );
    }
}
