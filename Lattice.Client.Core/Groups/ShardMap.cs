using Lattice.Client.Core.Gateways;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Core.Groups;

/// <summary>The shard map, fetched with the first request and again after slots have moved to another group.</summary>
internal sealed class ShardMap(IGatewayPool pool, GatewayCalls calls, LockCauses locks, LatticeClientOptions options)
{
    // Longer pauses would let newer requests overtake a waiting one again and again.
    private const int LongestLockPauseMs = 20;

    // A move that is cancelled does not change the map, so requests are repeated after this time anyway.
    private const int LongestMovePauseMs = 200;

    // A node that lags does not know the new map, so the next one is asked after this time.
    private const int LongestNodeWaitMs = 50;

    // Pause before the map is requested again while the cluster is not bootstrapped.
    private static readonly TimeSpan BootstrapPollInterval = TimeSpan.FromMilliseconds(50);

    // Pause before each request for the new map. A node answers at once if it lags behind the client.
    private static readonly TimeSpan MovePollInterval = TimeSpan.FromMilliseconds(5);

    private readonly Lock _gate = new();
    private volatile Topology? _known;

    // Of concurrent calls, one fetches the map.
    private Task _fetching = Task.CompletedTask;

    /// <summary>Null until the map is fetched, and after the client is disposed.</summary>
    public Topology? Known => pool.IsDisposed ? null : _known;

    /// <summary>Returns the map.</summary>
    /// <exception cref="LatticeException">No gateway answered in time, or the cluster is not bootstrapped.</exception>
    public ValueTask<Topology> GetAsync(CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(pool.IsDisposed, typeof(LatticeClient));
        return _known is { } known ? ValueTask.FromResult(known) : new ValueTask<Topology>(FetchAsync(cancellation));
    }

    /// <summary>Called when a group has rejected a request. Fetches the map again if slots have moved, or else waits.</summary>
    /// <param name="reason">Reason of the rejection.</param>
    /// <param name="message">Its message.</param>
    /// <param name="outdated">The map by which the request was sent.</param>
    /// <param name="began">When the request began, in milliseconds of <see cref="ClientRuntime.NowMs"/>.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="LatticeUnavailableException">The request has timed out.</exception>
    public Task PauseAsync(RefusalReason reason, string message, Topology outdated, long began, CancellationToken cancellation)
    {
        long waitedMs = options.Runtime.NowMs - began;
        if (waitedMs >= options.RequestTimeout.TotalMilliseconds)
        {
            return FailAsync(reason, message, outdated);
        }

        if (reason == RefusalReason.WrongGroup)
        {
            return ShareAsync(outdated, () => FetchCurrentAsync(LongestMovePauseMs), cancellation);
        }

        var pause = TimeSpan.FromMilliseconds(1 + (options.Runtime.NextJitter() * Math.Min(waitedMs, LongestLockPauseMs)));
        return Task.Delay(pause, options.Runtime.Time, options.Runtime.ForDelay(cancellation));
    }

    /// <summary>Fetches the map again in the background, for later requests.</summary>
    public void Refresh() => TaskWaits.Observe(ShareAsync(_known, () => FetchCurrentAsync(waitMs: 0), CancellationToken.None));

    /// <summary>Repeats a read while its slots move or its keys are locked.</summary>
    public async Task<T> ReadAsync<T>(Func<Topology, Task<T>> read, CancellationToken cancellation)
    {
        for (long began = options.Runtime.NowMs; ; )
        {
            Topology known = await GetAsync(cancellation).ConfigureAwait(false);
            try
            {
                return await read(known).ConfigureAwait(false);
            }
            catch (QueryRefusedException e) when (e.Reason.IsTransient())
            {
                await PauseAsync(e.Reason, e.Message, known, began, cancellation).ConfigureAwait(false);
            }
            catch (QueryRefusedException e)
            {
                throw new LatticeRequestException(e.Reason, e.Message);
            }
            catch (WireFormatException e)
            {
                throw new LatticeException(e.Message, e);
            }
        }
    }

    private async Task FailAsync(RefusalReason reason, string message, Topology known)
    {
        string time = $"for {options.RequestTimeout.TotalSeconds:0.#} s. Nothing was done.";
        throw new LatticeUnavailableException(
            reason switch
            {
                RefusalReason.Busy => $"The request has waited {time} {message} {await locks.DescribeAsync(known).ConfigureAwait(false)}",
                RefusalReason.FeatureLevel => $"The cluster's feature level was too low for this request {time} "
                    + "Start or upgrade all nodes, then run 'lattice admin finalize-upgrade'.",
                _ => $"The records are moving to another group, and no group served them {time} Check 'lattice status'.",
            }
        );
    }

    private async Task<Topology> FetchAsync(CancellationToken cancellation)
    {
        await ShareAsync(null, FetchFirstAsync, cancellation).ConfigureAwait(false);
        return _known!;
    }

    /// <summary>Fetches the map unless another call has already replaced the outdated one.</summary>
    private Task ShareAsync(Topology? outdated, Func<Task> fetch, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(_known, outdated))
            {
                return Task.CompletedTask;
            }

            _fetching = _fetching.IsCompleted ? fetch() : _fetching;
            return options.Runtime.Shared(_fetching).WaitAsync(cancellation);
        }
    }

    /// <summary>Waits until the map changes. Repeating a write instead costs the group two entries, and delays its other writes.</summary>
    private async Task FetchCurrentAsync(int waitMs)
    {
        long began = options.Runtime.NowMs;
        ulong known = _known?.MapHash ?? 0;

        // Below the attempt timeout, or the node would count as failed.
        int nodeWaitMs = (int)Math.Min(Math.Min(waitMs, LongestNodeWaitMs), options.AttemptTimeout.TotalMilliseconds / 2);
        ClusterTopology current;
        do
        {
            await Task.Delay(MovePollInterval, options.Runtime.Time).ConfigureAwait(false);
            current = await calls
                .AskAsync(gateway => gateway.NextTopologyAsync(known, nodeWaitMs), CancellationToken.None)
                .ConfigureAwait(false);
        } while (ShardMapHash.Of(current) == known && options.Runtime.NowMs - began < waitMs);

        _known = current.Slots.Count > 0 ? new Topology(current) : _known;
    }

    private async Task FetchFirstAsync()
    {
        using var deadline = new CancellationTokenSource(options.RequestTimeout, options.Runtime.Time);
        await calls.ConnectAsync(CancellationToken.None).ConfigureAwait(false);
        while (true)
        {
            ClusterTopology asked = await calls.AskAsync(gateway => gateway.TopologyAsync(), CancellationToken.None).ConfigureAwait(false);
            if (asked.Slots.Count > 0)
            {
                _known = new Topology(asked);
                return;
            }

            if (deadline.IsCancellationRequested)
            {
                throw new LatticeUnavailableException(
                    $"The cluster '{options.ClusterName}' is not bootstrapped yet. All its nodes must be up at the same time "
                        + "once. 'lattice status' tells which are missing, and how to begin without them."
                );
            }

            await Task.Delay(BootstrapPollInterval, options.Runtime.Time).ConfigureAwait(false);
        }
    }
}
