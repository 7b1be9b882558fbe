using System.Collections.Immutable;

namespace Lattice.Core.Consensus;

public enum MemberChangeKind : byte
{
    /// <summary>Makes the node a voter under the given incarnation.</summary>
    Voter = 1,

    /// <summary>Makes the node a learner under the given incarnation. A voter loses its vote.</summary>
    Learner = 2,

    /// <summary>Removes the node from the group and records it as removed.</summary>
    Remove = 3,

    /// <summary>Deletes the record of a removed node, so that it may ask to join again.</summary>
    Readmit = 4,
}

/// <summary>A change of one node.</summary>
/// <param name="Kind">Kind of the change.</param>
/// <param name="Node">Node id.</param>
/// <param name="Incarnation">
/// Incarnation that counts after the change; unused for <see cref="MemberChangeKind.Remove"/> and
/// <see cref="MemberChangeKind.Readmit"/>.
/// </param>
public readonly record struct MemberChange(MemberChangeKind Kind, int Node, ulong Incarnation = 0);

/// <summary>
/// A membership change. If at most one voter is added or removed, one step suffices: the majorities before and after overlap.
/// Otherwise the group passes through a joint configuration, which the leader leaves by itself.
/// </summary>
/// <param name="Changes">At most one change per node.</param>
public sealed record ConfigurationChange(ImmutableArray<MemberChange> Changes)
{
    internal static ConfigurationChange Voter(int node, ulong incarnation) =>
        new([new MemberChange(MemberChangeKind.Voter, node, incarnation)]);

    public static ConfigurationChange Learner(int node, ulong incarnation) =>
        new([new MemberChange(MemberChangeKind.Learner, node, incarnation)]);

    public static ConfigurationChange Remove(int node) => new([new MemberChange(MemberChangeKind.Remove, node)]);

    /// <summary>Allows a removed node to ask to join again.</summary>
    public static ConfigurationChange Readmit(int node) => new([new MemberChange(MemberChangeKind.Readmit, node)]);

    /// <summary>
    /// The next step that adds <paramref name="joining"/> to the group; null if there is none. A voter without an accepted
    /// incarnation is accepted as a voter: nothing was ever counted for it, so nothing can be lost. Any other node becomes a
    /// learner under its new incarnation, and the old one loses its vote. The learner is promoted once it has caught up.
    /// </summary>
    internal static ConfigurationChange? NextStepToAdd(Configuration current, Member joining)
    {
        if (current.Removed.Contains(joining.Node) || current.Accepts(joining.Node, joining.Incarnation))
        {
            return null;
        }

        return current.IsVoter(joining.Node) && current.IncarnationOf(joining.Node) == 0
            ? Voter(joining.Node, joining.Incarnation)
            : Learner(joining.Node, joining.Incarnation);
    }

    /// <summary>
    /// The resulting configuration, joint or final. Null if the change is not valid for <paramref name="current"/> or changes
    /// nothing.
    /// </summary>
    internal Configuration? ApplyTo(Configuration current)
    {
        if (current.IsJoint || current.IsEmpty || Changes.IsDefaultOrEmpty)
        {
            return null;
        }

        var draft = new Draft(current);
        var seen = new HashSet<int>();
        foreach (MemberChange change in Changes)
        {
            if (change.Node < 1 || !seen.Add(change.Node) || !draft.Take(change))
            {
                return null;
            }
        }

        return draft.Finish();
    }

    /// <summary>The final configuration that follows a joint one.</summary>
    internal static Configuration Leave(Configuration joint)
    {
        ImmutableSortedSet<int> learners = joint.Learners.Union(joint.LearnersNext);
        ImmutableSortedSet<int> gone = joint.OutgoingVoters.Except(joint.Voters).Except(learners);
        return joint with
        {
            OutgoingVoters = [],
            LearnersNext = [],
            Learners = learners,
            Incarnations = joint.Incarnations.RemoveRange(gone),
            Removed = joint.Removed.Union(gone),
        };
    }

    /// <summary>The members while the changes are applied one by one.</summary>
    private sealed class Draft(Configuration current)
    {
        private ImmutableSortedSet<int> _voters = current.Voters;
        private ImmutableSortedSet<int> _learners = current.Learners;
        private ImmutableSortedSet<int> _removed = current.Removed;
        private ImmutableSortedDictionary<int, ulong> _incarnations = current.Incarnations;
        private bool _changed;
        private bool _voterLosesIncarnation;

        public bool Take(MemberChange change) =>
            change.Kind switch
            {
                MemberChangeKind.Voter => AddVoter(change.Node, change.Incarnation),
                MemberChangeKind.Learner => AddLearner(change.Node, change.Incarnation),
                MemberChangeKind.Remove => Remove(change.Node),
                MemberChangeKind.Readmit => Readmit(change.Node),
                _ => false,
            };

        public Configuration? Finish()
        {
            // Voters without an accepted incarnation count in the size of the quorum but cannot vote. If a majority needed them, no
            // leader could be elected to accept them.
            int able = _voters.Count(node => _incarnations.GetValueOrDefault(node) != 0);
            if (!_changed || able <= _voters.Count / 2)
            {
                return null;
            }

            ImmutableSortedSet<int> difference = _voters.SymmetricExcept(current.Voters);
            if (difference.Count <= 1)
            {
                ImmutableSortedSet<int> gone = difference.Except(_voters).Except(_learners);
                return current with
                {
                    Voters = _voters,
                    Learners = _learners,
                    Removed = _removed.Union(gone),
                    Incarnations = _incarnations.RemoveRange(gone),
                };
            }

            // In the joint configuration the outgoing voters still vote, and a node has only one configured incarnation. The new
            // one would vouch for entries that only the old one had acknowledged.
            if (_voterLosesIncarnation)
            {
                return null;
            }

            ImmutableSortedSet<int> demoted = _learners.Intersect(current.Voters);
            return current with
            {
                Voters = _voters,
                OutgoingVoters = current.Voters,
                Learners = _learners.Except(demoted),
                LearnersNext = demoted,
                Removed = _removed,
                Incarnations = _incarnations,
            };
        }

        private bool AddVoter(int node, ulong incarnation)
        {
            ulong known = current.IncarnationOf(node);
            if (incarnation == 0 || _removed.Contains(node) || (known != 0 && known != incarnation))
            {
                // A member with another incarnation must become a learner first: its earlier votes and acknowledgements are lost.
                return false;
            }

            _changed |= !_voters.Contains(node) || known != incarnation;
            _voters = _voters.Add(node);
            _learners = _learners.Remove(node);
            _incarnations = _incarnations.SetItem(node, incarnation);
            return true;
        }

        private bool AddLearner(int node, ulong incarnation)
        {
            if (incarnation == 0 || _removed.Contains(node))
            {
                return false;
            }

            _changed |= !_learners.Contains(node) || current.IncarnationOf(node) != incarnation;
            _voterLosesIncarnation |= _voters.Contains(node) && current.IncarnationOf(node) != incarnation;
            _voters = _voters.Remove(node);
            _learners = _learners.Add(node);
            _incarnations = _incarnations.SetItem(node, incarnation);
            return true;
        }

        private bool Remove(int node)
        {
            _changed |= current.IsMember(node) || !_removed.Contains(node);
            if (current.Voters.Contains(node))
            {
                // Recorded as removed once it no longer votes: at once in a simple change, otherwise when the joint configuration ends.
                _voters = _voters.Remove(node);
                return true;
            }

            _learners = _learners.Remove(node);
            _incarnations = _incarnations.Remove(node);
            _removed = _removed.Add(node);
            return true;
        }

        private bool Readmit(int node)
        {
            _changed |= _removed.Contains(node);
            _removed = _removed.Remove(node);
            return true;
        }
    }
}
