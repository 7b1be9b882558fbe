using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Archiving;

/// <summary>
/// Checks on the nodes that do not archive that they could take over: they reach the target, find the cluster's timeline there, and can
/// read its end. So a directory that is not shared, or a wrong key, shows before a failover.
/// </summary>
internal sealed class TargetProbe(NodeInfo node, ArchivedCluster cluster, ArchiveState state, ArchiveLog log) : BackgroundService
{
    private long? _passedAt;
    private int _failures;

    private ArchivePolicy Policy => node.Archive!;

    // A node that waits for its rebuild knows no members, and so cannot tell which timeline is that of its cluster.
    private bool CanProbe => state.NewestMs > 0 && cluster.KnowsMembers;

    private bool IsDue => _passedAt is not { } last || cluster.Time.GetElapsedTime(last) >= Policy.CleanupInterval;

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        node.Archive is null ? Task.CompletedTask : Repeat.WithPausesAsync(ProbeIfDueAsync, cluster.Time, stoppingToken);

    private async Task<TimeSpan> ProbeIfDueAsync(CancellationToken stopping)
    {
        state.ReadKeys();
        if (cluster.IsArchiver)
        {
            (_failures, state.ProbeFailure) = (0, null);
        }
        else if (CanProbe && IsDue)
        {
            Note(await FindFailureAsync(stopping), stopping);
        }

        return Policy.Interval;
    }

    private void Note(string? failure, CancellationToken stopping)
    {
        _passedAt = failure is null ? cluster.Time.GetTimestamp() : null;
        _failures = failure is null ? 0 : _failures + 1;

        // A single failure may be the beginning of a new timeline.
        if (_failures != 1 && !stopping.IsCancellationRequested)
        {
            log.ReportProbe(failure);
        }
    }

    private async Task<string?> FindFailureAsync(CancellationToken stopping)
    {
        ulong claimedMs = state.NewestMs;
        try
        {
            using IArchiveTarget target = Policy.OpenTarget();
            var root = new ArchiveRoot(new ObjectStore(target, cluster.Time, stopping), Policy.LoadKeys);
            OwnTimeline? own = await OwnTimeline.FindAsync(await root.ListAsync(damaged: static _ => { }), cluster);
            if (own is null || own.Last.CompleteMs < claimedMs)
            {
                return $"Node {node.Node} cannot read in {Policy.Address} what another node has archived there. All nodes need the same "
                    + "keys and the same target. A directory has to be shared: check that its volume is mounted on each node.";
            }

            state.SeenTimeline = own.Timeline.Number;
            return null;
        }
        catch (Exception e)
        {
            // Whatever the target's SDK throws, the node goes on.
            return $"Node {node.Node} cannot read {Policy.Address}: {e.Message}";
        }
    }
}
