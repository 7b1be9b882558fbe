using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>
/// Checks on the nodes that do not archive that they could take over: they find the cluster's timeline in the target, and can read its
/// end. So a directory that is not shared, or a wrong key, shows before a failover.
/// </summary>
internal sealed class TargetProbe(NodeInfo node, ArchivedCluster cluster, ArchiveState state, ArchiveLog log)
{
    private long? _passedAt;
    private int _failures;

    private ArchivePolicy Policy => node.Archive!;

    // A node that waits for its rebuild knows no members, and so cannot tell which timeline is that of its cluster.
    private bool CanProbe => !cluster.IsArchiver && state.NewestMs > 0 && cluster.KnowsMembers;

    private bool IsDue => _passedAt is not { } last || cluster.Time.GetElapsedTime(last) >= Policy.CleanupInterval;

    /// <summary>Does what needs no target.</summary>
    public void Renew()
    {
        state.ReadKeys();
        if (cluster.IsArchiver)
        {
            (_failures, state.ProbeFailure) = (0, null);
        }
    }

    public async Task LookAsync(ArchiveRoot root)
    {
        if (!CanProbe || !IsDue)
        {
            return;
        }

        string? failure = await FindFailureAsync(root);
        _passedAt = failure is null ? cluster.Time.GetTimestamp() : null;
        _failures = failure is null ? 0 : _failures + 1;

        // A single failure may be the beginning of a new timeline.
        if (_failures != 1)
        {
            log.ReportProbe(failure);
        }
    }

    private async Task<string?> FindFailureAsync(ArchiveRoot root)
    {
        ulong claimedMs = state.NewestMs;
        OwnTimeline? own = await OwnTimeline.FindAsync(await root.ListAsync(damaged: static _ => { }), cluster);
        if (own is null || own.Last.CompleteMs < claimedMs)
        {
            return $"Node {node.Node} cannot read in {Policy.Address} what another node has archived there. All nodes need the same "
                + "keys and the same target. A directory has to be shared: check that its volume is mounted on each node.";
        }

        state.SeenTimeline = own.Timeline.Number;
        return null;
    }
}
