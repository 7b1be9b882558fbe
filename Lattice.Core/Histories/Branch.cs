using System.Text.Json.Serialization;
using Lattice.Core.Consensus;

namespace Lattice.Core.Histories;

/// <summary>Where a history has left its parent. Immutable.</summary>
/// <param name="Id">The history that it begins.</param>
/// <param name="BeganMs">Milliseconds since 1970. Only shown, never compared.</param>
/// <param name="IsRestore">Whether none of the participants had kept its data.</param>
/// <param name="Participants">The nodes whose data the new history continues.</param>
/// <param name="Absent">The other members of the cluster.</param>
/// <param name="Points">The groups that had no leader. Only they can be recovered in the new history.</param>
/// <param name="Unbroken">The groups that had a leader, and so lose nothing.</param>
public sealed record Branch(
    ulong Id,
    ulong Parent,
    ulong BeganMs,
    bool IsRestore,
    Member[] Participants,
    int[] Absent,
    BranchPoint[] Points,
    uint[] Unbroken
)
{
    /// <summary>Whether the participants were a standby. No node of the parent can join them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPromotion { get; init; }

    /// <summary>The operator of a promotion, for the audit trail; null for other branches, and from version 0.6.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PromotedBy { get; init; }

    /// <summary>Whether it has every acknowledged write of its parent. A planned switch and a continuation have.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsComplete { get; init; }

    /// <summary>
    /// Whether the parent's majority has begun it, to go on beside a history that would have ended the parent. It cuts no log, so every
    /// node of the parent enters it as it is.
    /// </summary>
    [JsonIgnore]
    public bool IsContinuation => Participants.Length == 0 && Points.Length == 0;

    /// <summary>Of a continuation: the members that have begun that other history, with the incarnations that this one knows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Member[]? Rivals { get; init; }

    public BranchPoint? PointOf(uint group) => Array.Find(Points, point => point.Group == group);

    /// <summary>Returns the revision up to which the new history has all writes of a group; 0 if no participant had the group.</summary>
    internal ulong KeptRevisionOf(uint group) => Unbroken.Contains(group) ? ulong.MaxValue : PointOf(group)?.Revision ?? 0;

    /// <summary>Whether a recovery would lose only entries after the group's point, and leave no participant behind with a vote.</summary>
    internal bool Covers(uint group, RecoveryRequest recovery)
    {
        if (PointOf(group) is not { } point || point.Last != recovery.Last || !point.Replicas.Contains(recovery.Candidate))
        {
            return false;
        }

        // An initial member has a vote before it has created its replica.
        IEnumerable<Member> voters = Participants.Where(node => recovery.Configuration.Accepts(node.Node, node.Incarnation));
        return !point.Replicas.Any(recovery.LacksAnswerOf) && !voters.Any(voter => recovery.IsSilent(voter.Node));
    }
}

/// <summary>The part of a group's log that a history has from its parent.</summary>
/// <param name="Last">The last entry of that part.</param>
/// <param name="Revision">It has all writes up to this revision.</param>
/// <param name="Replicas">The participants' replicas of the group.</param>
public sealed record BranchPoint(uint Group, LogPosition Last, ulong Revision, Member[] Replicas)
{
    /// <summary>An entry of an earlier term is either in that part, or was not committed before it (Raft paper, 5.4).</summary>
    internal bool Includes(LogPosition entry) => Last.IsAtLeast(entry);

    /// <summary>Whether that part has the entry for certain, and so all entries before it (Raft paper, 5.3).</summary>
    internal bool Continues(LogPosition entry) => entry.Term == Last.Term && entry.Index <= Last.Index;
}
