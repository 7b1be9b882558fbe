using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Operations;

/// <summary>
/// Logs which nodes a group without a leader waits for after a complete failure. Only an operator knows whether a missing member
/// is lost permanently.
/// </summary>
internal sealed partial class RecoveryReporter(
    NodeInfo node,
    ReplicaHost host,
    BackgroundTimeProvider time,
    ILogger<RecoveryReporter> logger
) : PeriodicService(Interval, time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // Rounds before the first log message, because the other nodes may be starting.
    private const int LooksBeforeTold = 8;

    private readonly HashSet<int> _silent = [];
    private int _looks;

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        // A node has no replicas while it rebuilds itself.
        if (host.StatusOf(0) is { } system)
        {
            Look(system);
        }

        return Task.CompletedTask;
    }

    private void Look(ReplicaStatus system)
    {
        if (system.Leader != 0 || (system.SilentMembers.Count == 0 && !system.NeedsDecision))
        {
            _looks = 0;
            return;
        }

        // Each recovery round queries all members again, so a member without a response may still respond.
        if (_looks++ == 0)
        {
            _silent.Clear();
            _silent.UnionWith(system.SilentMembers);
        }

        _silent.IntersectWith(system.SilentMembers);
        if (_looks == LooksBeforeTold && _silent.Count > 0)
        {
            LogWaits(string.Join(", ", _silent.Order()), node.Node);
        }
        else if (_looks == LooksBeforeTold && system.NeedsDecision)
        {
            LogUndecided(node.Node);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The cluster has no leader: it waits for node {Silent}, which may have more data than the others. Start it. "
            + "If it is lost permanently, 'lattice admin transfer-leadership {Node}' shows the possible data loss "
            + "and lets the others continue, and 'lattice admin remove-node' removes it"
    )]
    private partial void LogWaits(string silent, int node);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The cluster has no leader: a majority of its members restarted without data and may have had more than the others, "
            + "or a member was restored from a backup that does not fit the others. "
            + "'lattice admin transfer-leadership {Node}' shows the possible data loss and lets the cluster continue"
    )]
    private partial void LogUndecided(int node);
}
