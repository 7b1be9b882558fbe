using Lattice.Grains;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Gateways;

/// <summary>
/// The gateways of a cluster: the configured ones and those of discovered members. So a client keeps working when all configured
/// nodes are replaced. The first gateway that answers is used at once. The others are connected soon after, so that a lost node
/// is replaced without delay. Requests prefer the node that leads their group, which saves a hop.
/// </summary>
internal sealed class GatewayPool : IGatewayPool
{
    // Delay before the next gateway is tried in parallel while none is connected.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(150);

    // How long other gateways may still accept the client after one has rejected it.
    private static readonly TimeSpan RejectionGrace = TimeSpan.FromMilliseconds(500);

    // How long a new client waits for the other gateways of a cluster that may have a standby. Those of a lost site do not answer.
    private static readonly TimeSpan OtherSitePatience = TimeSpan.FromSeconds(1);

    // Delay before the other gateways are connected. A process that makes one call and ends does not need them.
    private static readonly TimeSpan OtherGatewaysDelay = TimeSpan.FromSeconds(1);

    // Members change rarely. The interval is short after a change or a lost connection, and doubles otherwise.
    private static readonly TimeSpan FirstInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LongestAnswer = TimeSpan.FromSeconds(5);

    private enum Rank
    {
        None,
        EndedHistory,
        OtherHistory,
        JustFailed,
        Suspect,
        Good,
        Preferred,
    }

    private readonly LatticeClientOptions _options;
    private readonly CancellationTokenSource _disposed = new();
    private readonly SeenHistories _histories = new();

    // Only the discovery loop replaces the array.
    private volatile NodeGateway[] _gateways;
    private readonly Lock _starting = new();
    private Task? _greetings;
    private Task _discovery = Task.CompletedTask;
    private volatile bool _isStarted;
    private volatile TaskCompletionSource _connectionLost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _next;
    private int _isDisposed;

    public GatewayPool(LatticeClientOptions options)
    {
        _options = options;
        _gateways = [.. options.Gateways.Select(NewGateway)];
    }

    /// <summary>Why the cluster rejects this client; null if a gateway is connected, or none has rejected it.</summary>
    public LatticeAccessException? Refusal =>
        Array.Exists(_gateways, g => g.IsConnected) ? null : _gateways.Select(g => g.Refusal).FirstOrDefault(r => r is not null);

    /// <inheritdoc/>
    public string? StandbyNotice => _gateways.Select(g => g.StandbyNotice).FirstOrDefault(notice => notice is not null);

    /// <inheritdoc/>
    public IEnumerable<NodeGateway> Connected => _gateways.Where(g => g.IsConnected);

    /// <inheritdoc/>
    public HistoryIds History => _histories.Current;

    /// <inheritdoc/>
    public bool IsDisposed => Volatile.Read(ref _isDisposed) != 0;

    /// <inheritdoc/>
    public bool IsStarted => _isStarted;

    /// <inheritdoc/>
    public async Task ConnectAsync(CancellationToken cancellation)
    {
        var attempts = new List<Task>();
        foreach (NodeGateway gateway in _gateways)
        {
            attempts.Add(gateway.ConnectAsync());
            Task first = await Task.WhenAny([.. attempts, Task.Delay(HeadStart, cancellation)]).ConfigureAwait(false);
            if (attempts.Contains(first) && first.IsCompletedSuccessfully)
            {
                break;
            }
        }

        await FirstOfAsync(attempts, cancellation).ConfigureAwait(false);
        await GreetOtherSiteAsync().WaitAsync(cancellation).ConfigureAwait(false);
        lock (_starting)
        {
            if (!_isStarted && !IsDisposed)
            {
                _discovery = DetachedTask.Run(RunDiscoveryAsync);
                _isStarted = true;
            }
        }
    }

    /// <summary>
    /// Chooses a connected gateway: that of the preferred node if it works, else any working one. <paramref name="not"/> is
    /// chosen only if there is no other. Null if none is connected.
    /// </summary>
    public IGateway? Choose(int preferred, IGateway? not)
    {
        NodeGateway[] known = _gateways;
        NodeGateway? chosen = null;
        Rank best = Rank.None;
        int start = (int)((uint)Interlocked.Increment(ref _next) % (uint)known.Length);
        for (int i = 0; i < known.Length; i++)
        {
            NodeGateway gateway = known[(start + i) % known.Length];
            Rank rank = RankOf(gateway, preferred, not);
            if (rank is Rank.EndedHistory or Rank.OtherHistory)
            {
                gateway.CheckHistory();
            }

            if (rank > best)
            {
                (chosen, best) = (gateway, rank);
            }
        }

        if (best == Rank.OtherHistory)
        {
            // No node of the client's history is left.
            _histories.ChangeTo(chosen!.History);
        }

        if (best < Rank.Good)
        {
            // No connected gateway works.
            ConnectToAll();
        }

        return chosen;
    }

    public async ValueTask DisposeAsync()
    {
        // A container disposes of the client once for each service type under which it is registered.
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
        {
            return;
        }

        await _disposed.CancelAsync().ConfigureAwait(false);
        Task discovery;
        lock (_starting)
        {
            discovery = _discovery;
        }

        await discovery.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(_gateways.Select(g => g.DisposeAsync().AsTask())).ConfigureAwait(false);
        _disposed.Dispose();
    }

    /// <summary>Waits for the first successful attempt. After a rejection, the others have only a short time left.</summary>
    private static async Task FirstOfAsync(List<Task> attempts, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task? refused = null;
        try
        {
            while (attempts.Count > 0)
            {
                Task first = await Task.WhenAny(attempts).WaitAsync(deadline.Token).ConfigureAwait(false);
                if (first.IsCompletedSuccessfully)
                {
                    return;
                }

                attempts.Remove(first);
                refused ??= first;
                deadline.CancelAfter(RejectionGrace);
            }
        }
        catch (OperationCanceledException) when (refused is not null && !cancellation.IsCancellationRequested)
        {
            // No other gateway accepted the client in time: report the rejection.
        }

        await refused!.ConfigureAwait(false);
    }

    /// <summary>
    /// The first gateway may belong to a former primary that does not know of the promotion. The greeting of the new cluster ends that
    /// history. All calls share one wait, so it also ends if their timeouts are shorter.
    /// </summary>
    private Task GreetOtherSiteAsync()
    {
        lock (_starting)
        {
            if (_greetings is null && Array.Exists(_gateways, gateway => gateway.HasArchive))
            {
                ConnectToAll();
                _greetings = AwaitFirstAttemptsAsync();
            }

            return _greetings ?? Task.CompletedTask;
        }
    }

    private async Task AwaitFirstAttemptsAsync() =>
        await Task.WhenAll(_gateways.Select(gateway => gateway.FirstAttempt))
            .WaitAsync(OtherSitePatience)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private Rank RankOf(NodeGateway gateway, int preferred, IGateway? not) =>
        gateway switch
        {
            { IsConnected: false } => Rank.None,
            _ when !_histories.Admits(gateway.History.Id) => gateway.HasEndedHistory ? Rank.EndedHistory : Rank.OtherHistory,
            _ when gateway == not => Rank.JustFailed,
            { IsSuspect: true } => Rank.Suspect,
            _ => gateway.Node == preferred ? Rank.Preferred : Rank.Good,
        };

    private async Task RunDiscoveryAsync()
    {
        await Task.Delay(OtherGatewaysDelay, _disposed.Token).ConfigureAwait(false);
        ConnectToAll();
        TimeSpan interval = FirstInterval;
        while (true)
        {
            interval =
                await DiscoverAsync().ConfigureAwait(false) ? FirstInterval
                : interval * 2 < LongestInterval ? interval * 2
                : LongestInterval;
            await Task.WhenAny(Task.Delay(interval, _disposed.Token), _connectionLost.Task).ConfigureAwait(false);
            _disposed.Token.ThrowIfCancellationRequested();
            if (_connectionLost.Task.IsCompleted)
            {
                _connectionLost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                interval = FirstInterval;
                await Task.Delay(interval, _disposed.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Discovers the members of the cluster.</summary>
    /// <returns>Whether the gateways changed.</returns>
    private async Task<bool> DiscoverAsync()
    {
        if (!_options.DiscoversGateways || Choose(0, not: null) is not NodeGateway asked || !_histories.Admits(asked.History.Id))
        {
            return false;
        }

        IReadOnlyList<MemberGateway> members;
        try
        {
            members = (await asked.TopologyAsync().WaitAsync(LongestAnswer, _disposed.Token).ConfigureAwait(false)).Gateways;
        }
        catch (Exception) when (!_disposed.IsCancellationRequested)
        {
            // Requests detect whether the gateway works. The next round asks again.
            return false;
        }

        NodeGateway[] former = _gateways;
        var discovered = new DiscoveredGateways(
            [.. former.Select(g => new KnownGateway(g.Address, g.Node, _options.Gateways.Contains(g.Address)))],
            members,
            asked.Address
        );
        if (!discovered.IsChange)
        {
            return false;
        }

        NodeGateway[] dropped = [.. former.Where(g => discovered.Dropped.Contains(g.Address))];
        _gateways = [.. former.Except(dropped), .. discovered.Added.Select(NewGateway)];
        ConnectToAll();
        await Task.WhenAll(dropped.Select(g => g.DisposeAsync().AsTask())).ConfigureAwait(false);
        return true;
    }

    private NodeGateway NewGateway(string address) => new(address, _options, _histories, () => _connectionLost.TrySetResult());

    private void ConnectToAll()
    {
        foreach (NodeGateway gateway in _gateways)
        {
            _ = gateway.ConnectAsync();
        }
    }
}
