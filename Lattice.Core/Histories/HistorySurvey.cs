using Lattice.Core.Catalog;
using Lattice.Core.Consensus;

namespace Lattice.Core.Histories;

/// <summary>Collects the reports of the nodes that begin a history together, and derives its <see cref="Branch"/>.</summary>
/// <param name="id">The id of the new history. Answers repeat it.</param>
/// <param name="asked">The other nodes of the cluster.</param>
internal sealed class HistorySurvey(ulong id, int[] asked)
{
    // Four election timeouts.
    private const int MostRounds = 8;

    private readonly SortedDictionary<int, HistoryReport> _answers = [];
    private int _rounds;

    public ulong Id => id;

    public int[] Asked => asked;

    /// <summary>The recoveries on this node that wait for the history.</summary>
    public SortedDictionary<uint, RecoveryRequest> Waiting { get; } = [];

    public bool IsOver => _rounds > MostRounds || Array.TrueForAll(asked, _answers.ContainsKey);

    public void NextRound() => _rounds++;

    public void Add(HistoryReport answer) => _answers[answer.Sender.Node] = answer;

    /// <summary>Returns the new history; null if a node of the recoveries is silent, or if it would not help any of them.</summary>
    public History? Conclude(HistoryReport own, ulong nowMs)
    {
        Add(own);
        HashSet<int> needed = [own.Sender.Node, .. Waiting.Values.SelectMany(recovery => recovery.Agreeing)];
        if (!needed.All(_answers.ContainsKey))
        {
            return null;
        }

        HistoryReport newest = _answers.Values.MaxBy(node => Rank(node.LogOf(SystemCatalog.Group)))!;
        HistoryReport[] participants = [.. _answers.Values.Where(node => needed.Contains(node.Sender.Node) || !IsRemoved(node, newest))];

        // Data of an earlier feature level may have no history yet.
        ulong cluster = Waiting.Values.First().Configuration.ClusterId;
        History parent = own.Own ?? participants.Select(node => node.Own).OfType<History>().FirstOrDefault(History.FirstOf(cluster));
        Branch branch = BranchOf(parent, participants, own, newest, nowMs);
        Branch? present = parent.Branches.LastOrDefault();
        return Waiting.Keys.Any(group => branch.PointOf(group) is not null && !IsSameFor(group, branch, present))
            ? parent.Continue(branch, participants.SelectMany(node => node.Replaced))
            : null;
    }

    private static (ulong Term, ulong Index) Rank(ReportedLog? log) => (log?.Last.Term ?? 0, log?.Last.Index ?? 0);

    private static bool IsRemoved(HistoryReport node, HistoryReport newest) =>
        node.LogOf(SystemCatalog.Group) is null || newest.Removed.Contains(node.Sender.Node);

    private static bool IsSameFor(uint group, Branch next, Branch? present) =>
        present?.PointOf(group) is { } point
        && present.Participants.SequenceEqual(next.Participants)
        && point.Last == next.PointOf(group)!.Last
        && point.Replicas.SequenceEqual(next.PointOf(group)!.Replicas);

    private Branch BranchOf(History parent, HistoryReport[] participants, HistoryReport own, HistoryReport newest, ulong nowMs)
    {
        ILookup<uint, (int Node, ReportedLog Log)> groups = participants
            .SelectMany(node => node.Logs.Select(log => (node.Sender.Node, Log: log)))
            .ToLookup(replica => replica.Log.Group);
        uint[] unbroken = [.. groups.Where(group => group.Any(replica => replica.Log.HasLeader)).Select(group => group.Key)];
        return new Branch(
            id,
            parent.Id,
            nowMs,
            IsRestore: !Array.Exists(participants, node => node.HasVote),
            [.. participants.Select(node => node.Sender)],
            [.. newest.Members.Except(participants.Select(node => node.Sender.Node))],
            [.. groups.ExceptBy(unbroken, group => group.Key).Select(group => PointOf(group, own))],
            unbroken
        );
    }

    /// <summary>A group continues from its candidate, which is usually the replica with the most advanced log.</summary>
    private BranchPoint PointOf(IGrouping<uint, (int Node, ReportedLog Log)> group, HistoryReport own)
    {
        ReportedLog? candidate = Waiting.ContainsKey(group.Key) ? own.LogOf(group.Key) : null;
        candidate ??= group.MaxBy(replica => Rank(replica.Log)).Log;
        Member[] replicas = [.. group.Select(replica => new Member(replica.Node, replica.Log.Incarnation))];
        return new BranchPoint(group.Key, candidate.Last, candidate.Revision, replicas);
    }
}
