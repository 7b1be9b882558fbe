using System.Net.Sockets;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Settings;
using Lattice.Protocol.Threading;

namespace Lattice.Node.LifeCycle;

/// <summary>A restore may reach no node of the cluster that it replaces. But it can see whether that cluster's archive grows.</summary>
public static class RunningCluster
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Nodes with different moments would have parts of a transaction, unless each stores all groups.</summary>
    /// <exception cref="RestoreException">The timeline no longer ends at <paramref name="endMs"/>.</exception>
    public static async Task RequireEndAsync(NodeSettings settings, Timeline timeline, ulong endMs, CancellationToken cancellation)
    {
        TimeSpan silence = 2 * settings.Archive.Interval;
        if (settings.Cluster.Peers.Count > 1 && await WritesAsync(timeline.FindEndAsync, endMs, silence, cancellation))
        {
            throw new RestoreException(
                "Nothing was restored, because the cluster still writes to its archive, so 'latest' would be another moment on each "
                    + $"node. Stop all its nodes first, or give each node the same time, such as --at '{Moment.Text(endMs)}'."
            );
        }
    }

    internal static async Task<bool> HasRunningPeerAsync(NodeSettings settings, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(ConnectTimeout);
        IEnumerable<PeerSettings> others = settings.Cluster.Peers.Where(peer => peer.Id != settings.Node);
        return (await Task.WhenAll(others.Select(peer => AcceptsAsync(peer, deadline.Token)))).Contains(true);
    }

    /// <summary>Returns whether the end of an archive moves, before it is as old as the longest silence of a running cluster.</summary>
    internal static async Task<bool> WritesAsync(Func<Task<ulong?>> readEnd, ulong endMs, TimeSpan silence, CancellationToken cancellation)
    {
        double ageMs = (double)Moment.Of(TimeProvider.System.GetUtcNow()) - endMs;
        TimeSpan left = silence - TimeSpan.FromMilliseconds(Math.Clamp(ageMs, 0, silence.TotalMilliseconds));
        var timer = new RetryTimer(TimeProvider.System, left, cancellation);
        while (!(await readEnd() > endMs))
        {
            if (timer.IsOver)
            {
                return false;
            }

            await timer.WaitAsync(new TaskCompletionSource().Task, PollInterval);
        }

        return true;
    }

    private static async Task<bool> AcceptsAsync(PeerSettings peer, CancellationToken cancellation)
    {
        (string host, int port) = HostPort.Parse(peer.Gateway);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(host, port, cancellation);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
