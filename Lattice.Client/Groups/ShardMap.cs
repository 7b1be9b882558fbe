using Lattice.Client.Gateways;
using Lattice.Grains;

namespace Lattice.Client.Groups;

/// <summary>The shard map, fetched with the first request and again after slots have moved to another group.</summary>
internal sealed class ShardMap(GatewayCalls calls, LatticeClientOptions options)
{
    // Pause before the map is requested again while the cluster is not bootstrapped.
    private static readonly TimeSpan BootstrapPollInterval = TimeSpan.FromMilliseconds(50);

    // While slots move, no group serves them for some milliseconds.
    private static readonly TimeSpan MovePollInterval = TimeSpan.FromMilliseconds(5);

    private readonly Lock _gate = new();
    private volatile Topology? _known;

    // Of concurrent calls, one fetches the map.
    private Task _fetching = Task.CompletedTask;

    /// <summary>Returns the map.</summary>
    /// <exception cref="LatticeException">No gateway answered in time, or the cluster is not bootstrapped.</exception>
    public ValueTask<Topology> GetAsync(CancellationToken cancellation) =>
        _known is { } known ? ValueTask.FromResult(known) : new ValueTask<Topology>(FetchAsync(cancellation));

    /// <summary>Called when a group does not own the slots of a request, which it did not execute. Fetches the map again.</summary>
    /// <param name="outdated">The map by which the request was sent.</param>
    /// <param name="began">When the request began, in milliseconds of <see cref="ClientRuntime.NowMs"/>.</param>
    /// <param name="cancellation">Cancels the request.</param>
    /// <exception cref="LatticeUnavailableException">The request has timed out.</exception>
    public Task FollowMoveAsync(Topology outdated, long began, CancellationToken cancellation) =>
        options.Runtime.NowMs - began < options.RequestTimeout.TotalMilliseconds
            ? ShareAsync(outdated, FetchCurrentAsync, cancellation)
            : throw new LatticeUnavailableException(
                $"The records are moving to another group, and no group served them for {options.RequestTimeout.TotalSeconds:0.#} s. "
                    + "Nothing was done. Check 'lattice status'."
            );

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

    private async Task FetchCurrentAsync()
    {
        await Task.Delay(MovePollInterval, options.Runtime.Time).ConfigureAwait(false);
        ClusterTopology current = await calls
            .AskAsync(gateway => gateway.TopologyAsync(isCurrent: true), CancellationToken.None)
            .ConfigureAwait(false);
        _known = current.Slots.Count > 0 ? new Topology(current) : _known;
    }

    private async Task FetchFirstAsync()
    {
        using var deadline = new CancellationTokenSource(options.RequestTimeout, options.Runtime.Time);
        await calls.ConnectAsync(CancellationToken.None).ConfigureAwait(false);
        while (true)
        {
            ClusterTopology asked = await calls
                .AskAsync(gateway => gateway.TopologyAsync(isCurrent: false), CancellationToken.None)
                .ConfigureAwait(false);
            if (asked.Slots.Count > 0)
            {
                _known = new Topology(asked);
                return;
            }

            if (deadline.IsCancellationRequested)
            {
                throw new LatticeUnavailableException(
                    $"The cluster '{options.ClusterName}' is not bootstrapped yet. A majority of its nodes must be up at "
                        + "the same time once: check 'lattice status'."
                );
            }

            await Task.Delay(BootstrapPollInterval, options.Runtime.Time).ConfigureAwait(false);
        }
    }
}
