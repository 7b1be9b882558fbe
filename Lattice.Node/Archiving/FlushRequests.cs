using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Archiving;

/// <summary>Passes the requests of stopping nodes to this node's archiver, and lets them wait for it. Thread-safe.</summary>
internal sealed class FlushRequests(NodeInfo node, ArchivedCluster cluster, ArchiveState state)
{
    /// <summary>A node has 3.5 s for its stop, and may need two of them to transfer its leaderships.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1.25);

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private TaskCompletionSource _arrival = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _waiting;
    private ulong _wantedMs;

    /// <summary>The moment that the archive has to reach now; 0: no request waits.</summary>
    public ulong WantedMs => Volatile.Read(ref _wantedMs);

    /// <summary>Returns true when the archive can restore the moment of this call.</summary>
    public async ValueTask<bool> RequestAsync()
    {
        if (node.Archive is null || !cluster.IsArchiver)
        {
            return false;
        }

        ulong ownMs = cluster.NowMs;
        Enter(ownMs);
        try
        {
            // Nodes that stop together wait for each other's requests, because the archiver needs a majority.
            var poll = new RetryTimer(cluster.Time, Timeout);
            while (state.NewestMs < WantedMs && await poll.NextAsync())
            {
                // The archiver does the work.
            }

            return state.NewestMs >= ownMs;
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Pauses the archiver, but only briefly while a request waits. Never fails.</summary>
    public async Task PauseAsync(TimeSpan pause, CancellationToken cancellation)
    {
        Task arrival = Volatile.Read(ref _arrival).Task;
        if (arrival.IsCompleted)
        {
            await Task.Delay(ShortPause, cluster.Time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else
        {
            await arrival.WaitAtMostAsync(pause, cluster.Time, cancellation);
        }
    }

    private void Enter(ulong wantedMs)
    {
        lock (_gate)
        {
            _waiting++;
            _wantedMs = Math.Max(_wantedMs, wantedMs);
            _arrival.TrySetResult();
        }
    }

    private void Leave()
    {
        lock (_gate)
        {
            if (--_waiting == 0)
            {
                _wantedMs = 0;
                _arrival = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }
    }
}
