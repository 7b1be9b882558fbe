using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Operations;

/// <summary>
/// Logs a warning if this node runs after its removal from the cluster, because nothing else explains why it does not
/// participate.
/// </summary>
internal sealed partial class RemovalReporter(NodeInfo node, ReplicaHost host, BackgroundTimeProvider time, ILogger<RemovalReporter> logger)
    : PeriodicService(Interval, time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private bool _wasRemoved;

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        bool isRemoved = host.StatusOf(0) is { Role: RaftRole.Removed };
        if (isRemoved && !_wasRemoved)
        {
            LogRemoved(node.Node);
        }

        _wasRemoved = isRemoved;
        return Task.CompletedTask;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Node {Node} was removed from the cluster and does not participate, even if configuration files list it. "
            + "Stop it and remove it from them, or add it again with 'lattice admin add-node {Node} ADDRESS'"
    )]
    private partial void LogRemoved(int node);
}
