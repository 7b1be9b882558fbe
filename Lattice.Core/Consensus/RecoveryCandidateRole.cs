using System.Collections.Immutable;

namespace Lattice.Core.Consensus;

/// <summary>
/// Requests the votes of all participants of a recovery. All of them must grant it, and each votes once in a term. So a term has at
/// most one winner, by recovery or by election. The winner's first entry names the incarnations that voted. It takes effect when
/// appended, because no member counts under the previous configuration.
/// </summary>
internal sealed class RecoveryCandidateRole(RaftCore core, IReadOnlyCollection<int> participants, bool forced) : Role(core)
{
    private readonly SortedDictionary<int, ulong> _votes = [];

    public override RaftRole Kind => RaftRole.Candidate;

    public void Begin()
    {
        if (participants.Count == 0)
        {
            Win();
        }
        else
        {
            Ask();
        }
    }

    public override void Tick()
    {
        Core.ElectionElapsed++;
        if (Core.ElectionElapsed >= Core.ElectionTimeout)
        {
            Core.Search.OnElectionTimeout();
        }
        else if (Core.ElectionElapsed % Math.Max(1, Core.Options.ElectionTicks / 3) == 0)
        {
            Ask();
        }
    }

    public override void Step(Message message)
    {
        if (message.Kind != MessageKind.RecoveryVoteReply || message.Context != Core.Nonce || !participants.Contains(message.From))
        {
            return;
        }

        if (message.Reject)
        {
            Core.BecomeFollower(Core.Term, 0);
            return;
        }

        _votes[message.From] = message.FromIncarnation;
        if (_votes.Count == participants.Count)
        {
            Win();
        }
    }

    private void Ask()
    {
        LogPosition last = Core.Log.Last;
        foreach (int node in participants)
        {
            if (!_votes.ContainsKey(node))
            {
                Core.Outbox.SendAfterPersist(
                    new Message(MessageKind.RecoveryVote, Core, node)
                    {
                        Term = Core.Term,
                        Index = last.Index,
                        LogTerm = last.Term,
                        Context = Core.Nonce,
                    }
                );
            }
        }
    }

    private void Win()
    {
        Configuration latest = Core.Configurations.Latest;
        Configuration recovered = forced ? OnlyParticipants(latest) : AllMembers(latest);
        ImmutableSortedDictionary<int, ulong> incarnations = recovered.Incarnations;
        foreach ((int node, ulong incarnation) in _votes)
        {
            incarnations = recovered.IsMember(node) ? incarnations.SetItem(node, incarnation) : incarnations;
        }

        Core.BecomeLeader(
            recovered with
            {
                Incarnations = incarnations.SetItem(Core.Node, Core.Incarnation),
            },
            alone: participants.Count == 0,
            Core.Options.TimeOfRecovery()
        );
    }

    private Configuration AllMembers(Configuration latest)
    {
        Configuration left = ConfigurationChange.Leave(latest);
        return left with { Voters = left.Voters.Add(Core.Node), Learners = left.Learners.Remove(Core.Node) };
    }

    /// <summary>
    /// Makes the participants the only voters. Silent voters become learners without an incarnation, and join like new nodes when
    /// they return.
    /// </summary>
    private Configuration OnlyParticipants(Configuration latest)
    {
        ImmutableSortedSet<int> voters = [Core.Node, .. _votes.Keys];
        ImmutableSortedSet<int> silent = latest.Voters.Union(latest.OutgoingVoters).Except(voters);
        return latest with
        {
            Voters = voters,
            OutgoingVoters = [],
            LearnersNext = [],
            Learners = latest.Learners.Union(latest.LearnersNext).Union(silent).Except(voters),
            Incarnations = latest.Incarnations.SetItems(silent.Select(node => KeyValuePair.Create(node, 0UL))),
        };
    }
}
