using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;

namespace Lattice.Core.Histories;

/// <summary>What becomes of a node's history when the node meets a later one.</summary>
internal enum Verdict
{
    Ends,

    /// <summary>Only other nodes can tell whether the history has later writes.</summary>
    Undecided,

    GoesOn,
}

/// <summary>
/// Decides whether a later history ends the node's own. A forced election or a restore may have been a mistake, and must then not stop
/// the cluster that is in use. The caller serializes the calls.
/// </summary>
internal sealed class MajorityGuard(ClusterRecords records, Func<Replica[]> replicas, TimeProvider time)
{
    // Longer than a failover, and than a node that starts needs to reach its peers.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private long? _firstLeaderAt;
    private long _lastLeaderAt;

    /// <summary>
    /// Lost nodes that return together may elect a leader just before they reach the recovered cluster. So a new majority does not count.
    /// </summary>
    private bool HasMajority =>
        _firstLeaderAt is { } first && time.GetElapsedTime(first) >= Grace && time.GetElapsedTime(_lastLeaderAt) < Grace;

    /// <param name="awaitsArchive">Whether the node, which has just started, is still looking for a later history in the archive.</param>
    public void Tick(bool awaitsArchive)
    {
        if (awaitsArchive)
        {
            _firstLeaderAt = null;
        }
        else if (StatusOf(SystemCatalog.Group) is { Leader: not 0 })
        {
            _lastLeaderAt = time.GetTimestamp();
            _firstLeaderAt ??= _lastLeaderAt;
        }
    }

    /// <param name="metAt">When the node has first met the later history.</param>
    public Verdict Judge(HistoryReport own, History later, long metAt)
    {
        // A continuation has cut nothing, and has no participants.
        Branch[] missed = Array.FindAll(later.Beyond(own.Own), branch => !branch.IsContinuation);

        // A promotion names the site that is to serve. A node without a vote has a backup, and speaks for no cluster.
        if (missed.Length == 0 || Array.Exists(missed, branch => branch.IsPromotion) || !own.HasVote)
        {
            return Verdict.Ends;
        }

        // After a restore of another history, no point in this node's logs is known.
        Branch[]? descent = later.Since(own.Id);
        if (HasRemoved(own, missed[0]) && (descent is null || HasLaterEntries(missed[0].PointOf(SystemCatalog.Group))))
        {
            return Verdict.GoesOn;
        }

        // Where the system group has kept its leader, the majority of the nodes is in the later history.
        if (!HasMajority || Array.TrueForAll(missed, branch => branch.PointOf(SystemCatalog.Group) is null))
        {
            return Verdict.Ends;
        }

        BranchPoint[] points = [.. missed.SelectMany(branch => branch.Points)];
        if (descent is null || Array.Exists(points, HasLaterWrites))
        {
            return Verdict.GoesOn;
        }

        bool lacksGroup = records.Catalog.Groups.Any(group => StatusOf(group.Id) is null);
        return lacksGroup && time.GetElapsedTime(metAt) < Grace ? Verdict.Undecided : Verdict.Ends;
    }

    /// <summary>Whether a node's history has removed all nodes that have begun a branch.</summary>
    private static bool HasRemoved(HistoryReport node, Branch branch) =>
        branch.Participants.Length > 0 && Array.TrueForAll(branch.Participants, member => node.Removed.Contains(member.Node));

    private ReplicaStatus? StatusOf(uint group) => Array.Find(replicas(), replica => replica.Group == group)?.Status;

    /// <summary>Otherwise the later history knows of the removal, and has added the node again.</summary>
    private bool HasLaterEntries(BranchPoint? point) =>
        point is not null && StatusOf(point.Group) is { } own && !point.Includes(new LogPosition(own.LastIndex, own.LastTerm));

    private bool HasLaterWrites(BranchPoint point)
    {
        if (StatusOf(point.Group) is not { } own || point.Includes(own.Applied))
        {
            return false;
        }

        ulong revision = point.Group == SystemCatalog.Group ? records.OperatorRevision : own.Revision;
        return revision > point.Revision;
    }
}
