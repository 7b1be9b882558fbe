using Lattice.Node.Hosting;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Archiving;

/// <summary>
/// Brings the acknowledged writes into the archive before this node stops. Every node does that, because it cannot know whether the
/// others are about to stop too.
/// </summary>
internal sealed class FlushAtStop(NodeInfo node, ArchivedCluster cluster, ArchiveLog log)
{
    /// <summary>Ends within <see cref="FlushRequests.Timeout"/>, and never fails.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (node.Archive is null)
        {
            return;
        }

        // Without a majority no write is acknowledged, and the node that ended the majority has flushed.
        var poll = new RetryTimer(cluster.Time, FlushRequests.Timeout, CancellationToken.None);
        while (cluster.SeemsToHaveMajority && !await cluster.FlushAsync(poll.Left))
        {
            if (cancellation.IsCancellationRequested || !await poll.NextAsync())
            {
                log.NotFlushed();
                return;
            }
        }
    }
}
