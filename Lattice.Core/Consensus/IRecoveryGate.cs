namespace Lattice.Core.Consensus;

/// <summary>A group is only recovered in a history of the cluster that was begun for that recovery.</summary>
internal interface IRecoveryGate
{
    /// <summary>The node's history. 0: it has none yet.</summary>
    ulong HistoryId { get; }

    /// <summary>If this returns false, the node tries to begin such a history.</summary>
    bool Permits(uint group, RecoveryRequest recovery);
}

/// <summary>A recovery to which no node has objected.</summary>
/// <param name="Last">The last entry of the candidate.</param>
/// <param name="Configuration">The members in its log.</param>
internal sealed record RecoveryRequest(
    Member Candidate,
    LogPosition Last,
    Configuration Configuration,
    IReadOnlyList<RecoveryAnswer> Answers
)
{
    public IEnumerable<int> Agreeing => Answers.Where(answer => answer.Kind == RecoveryAnswerKind.Agrees).Select(answer => answer.Node);

    public bool IsSilent(int node) => Answers.Any(answer => answer.Node == node && answer.Kind == RecoveryAnswerKind.Silent);

    /// <summary>Whether the replica's node was asked, and is silent or has other data now.</summary>
    public bool LacksAnswerOf(Member replica) =>
        Answers.Any(answer => answer.Node == replica.Node && answer.Incarnation != replica.Incarnation);
}
