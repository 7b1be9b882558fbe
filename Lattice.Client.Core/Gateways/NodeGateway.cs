using System.Net;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Threading;
using Lattice.Protocol.Tls;

namespace Lattice.Client.Core.Gateways;

/// <summary>A gateway that reconnects by itself, and knows whether its node has answered lately.</summary>
/// <param name="address">host:port.</param>
/// <param name="options">The client's options.</param>
/// <param name="histories">Shared by the gateways of a client.</param>
/// <param name="lost">Called when a connection is lost.</param>
internal sealed class NodeGateway(string address, LatticeClientOptions options, SeenHistories histories, Action? lost = null)
    : IGateway,
        IAsyncDisposable
{
    // A gateway is avoided for this long after a failed call if there are others. If it is also silent for this long after a
    // first failure, it is reconnected. That time doubles with each reconnection until the gateway answers: on a busy machine, a
    // late answer costs less than another connection.
    private const long SuspectMs = 500;
    private const long LongestSilenceMs = 60_000;

    // A node that is shutting down closes its connections within this time.
    private const long StoppingMs = 10_000;

    // Interval at which the address of a node without a leader is tried for another node.
    private const long ProbeIntervalMs = 2_000;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2);

    // A connection takes a fraction of a second, but up to half a minute on a very busy machine. An attempt that times out starts
    // over, so the timeout doubles. Other gateways are connected in parallel.
    private static readonly TimeSpan FirstConnectTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongestConnectTimeout = TimeSpan.FromMinutes(2);

    private readonly CancellationTokenSource _disposed = new();
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _firstAttempt = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile RequestConnection? _connection;
    private Task _connecting = Task.CompletedTask;
    private TaskCompletionSource _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile LatticeAccessException? _refusal;
    private volatile string? _standbyNotice;
    private readonly ConnectionActivity _activity = new();
    private long _suspectUntil;
    private long _failingSince;
    private long _silenceMs = SuspectMs;
    private int _attempts;
    private Task _probing = Task.CompletedTask;
    private long _nextProbe;
    private long _nextHistoryCheck;
    private Task _historyCheck = Task.CompletedTask;

    /// <summary>The address, host:port.</summary>
    public string Address => address;

    /// <inheritdoc/>
    public int Node => _connection?.Greeting.Node ?? 0;

    /// <inheritdoc/>
    public bool IsConnected => _connection is not null;

    /// <inheritdoc/>
    public long LastActivity => _activity.Last;

    /// <summary>The node's history. Its id is 0 if it has none.</summary>
    public HistoryIds History => _connection?.History ?? HistoryIds.None;

    /// <summary>Whether the client knows a history that has ended the node's.</summary>
    public bool HasEndedHistory => histories.HasEnded(History.Id);

    /// <inheritdoc cref="NodeFeatures.Archive"/>
    public bool HasArchive => _connection?.Greeting.Features.HasFlag(NodeFeatures.Archive) == true;

    /// <summary>Completes when the first attempt to connect has ended, whatever its outcome.</summary>
    public Task FirstAttempt => _firstAttempt.Task;

    /// <summary>Whether a call failed a moment ago, or the node is shutting down. Other gateways are preferred.</summary>
    public bool IsSuspect => Environment.TickCount64 < Math.Max(Interlocked.Read(ref _suspectUntil), _connection?.AvoidUntil ?? 0);

    /// <summary>Why the node rejected this client last; null if it is connected, or did not answer.</summary>
    public LatticeAccessException? Refusal => _connection is null ? _refusal : null;

    /// <summary>What the node has said instead of a greeting, because it belongs to a standby; null if it has not.</summary>
    public string? StandbyNotice => _connection is null ? _standbyNotice : null;

    /// <summary>The connection, if reads and writes may use it.</summary>
    private RequestConnection? Admitted => _connection is { } open && histories.Admits(open.History.Id) ? open : null;

    /// <summary>Starts to connect, and retries until connected.</summary>
    /// <returns>
    /// Completes with the first connection. Fails with a <see cref="LatticeAccessException"/> if the node rejects this client in the
    /// present attempt.
    /// </returns>
    public Task ConnectAsync()
    {
        lock (_gate)
        {
            if (_connection is null && _connecting.IsCompleted && !_disposed.IsCancellationRequested)
            {
                _outcome = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _connecting = DetachedTask.Run(ConnectUntilDoneAsync);
            }

            return _outcome.Task;
        }
    }

    /// <inheritdoc/>
    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) =>
        Admitted?.SendAsync(RequestKind.Write, group, request) ?? RefuseAsync();

    /// <inheritdoc/>
    public Task<ShardReply> QueryAsync(uint group, ShardRequest request) =>
        Admitted?.SendAsync(RequestStream.KindOfQuery(request), group, request) ?? RefuseAsync();

    /// <inheritdoc/>
    public Task<ClusterTopology> TopologyAsync() => _connection?.TopologyAsync() ?? Task.FromException<ClusterTopology>(NotConnected());

    /// <inheritdoc/>
    public Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs) =>
        _connection?.NextTopologyAsync(knownMap, waitMs) ?? Task.FromException<ClusterTopology>(NotConnected());

    /// <inheritdoc/>
    public Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments) =>
        _connection?.CallAsync(call, arguments, options.RequestTimeout) ?? Task.FromException<TResult>(NotConnected());

    /// <inheritdoc/>
    public void Answered()
    {
        Interlocked.Exchange(ref _suspectUntil, 0);
        Interlocked.Exchange(ref _silenceMs, SuspectMs);
    }

    /// <inheritdoc/>
    public void OnShutdown()
    {
        if (_connection is { } stopping)
        {
            stopping.AvoidUntil = Environment.TickCount64 + StoppingMs;
        }
    }

    /// <summary>Tries whether the address leads to another node, as that of a load balancer or a name with several nodes may.</summary>
    public void OnNoLeader()
    {
        lock (_gate)
        {
            long now = Environment.TickCount64;
            if (now >= _nextProbe && _probing.IsCompleted && _connection is { } current && !_disposed.IsCancellationRequested)
            {
                _nextProbe = now + ProbeIntervalMs;
                _probing = DetachedTask.Run(() => ProbeAsync(current));
            }
        }
    }

    /// <summary>Asks a node with another history for a reply, with which it would name a new one. It gets no other requests.</summary>
    public void CheckHistory()
    {
        lock (_gate)
        {
            if (Environment.TickCount64 >= _nextHistoryCheck && _historyCheck.IsCompleted)
            {
                _nextHistoryCheck = Environment.TickCount64 + SuspectMs;
                _historyCheck = NextTopologyAsync(knownMap: 0, waitMs: 0);
                TaskWaits.Observe(_historyCheck);
            }
        }
    }

    /// <inheritdoc/>
    public void Failed()
    {
        long now = Environment.TickCount64;
        Interlocked.Exchange(ref _suspectUntil, now + SuspectMs);
        if (_activity.Last >= Interlocked.Read(ref _failingSince))
        {
            Interlocked.Exchange(ref _failingSince, now);
        }
        else if (now - Interlocked.Read(ref _failingSince) >= Interlocked.Read(ref _silenceMs) && _connection is { } silent)
        {
            Interlocked.Exchange(ref _silenceMs, Math.Min(2 * Interlocked.Read(ref _silenceMs), LongestSilenceMs));
            Drop(silent);
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_connecting, _probing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connection?.Dispose();

        _disposed.Dispose();
    }

    private LatticeUnavailableException NotConnected() => new($"The gateway {address} is not connected.");

    private Task<ShardReply> RefuseAsync()
    {
        if (histories.Admits(History.Id))
        {
            return Task.FromException<ShardReply>(NotConnected());
        }

        string message =
            $"The node at {address} has a history that the cluster has left in a restore or a forced election. Nothing was done. "
            + "Check 'lattice status'.";
        return Task.FromResult(new ShardReply { Status = ShardStatus.Unavailable, Message = message });
    }

    private async Task<RequestConnection?> OpenAsync(IPEndPoint endpoint, CancellationToken deadline)
    {
        TlsHandshake? tls = ClientTls.CreateHandshake(options.Tls);
        try
        {
            return await RequestConnection.OpenAsync(endpoint, options.Token, tls, _activity, deadline).ConfigureAwait(false);
        }
        catch (LatticeAccessException e) when (e.Refusal is null)
        {
            // A node that is killed during the handshake looks like one that rejects the certificate, but only once.
            return await RequestConnection.OpenAsync(endpoint, options.Token, tls, _activity, deadline).ConfigureAwait(false);
        }
    }

    /// <summary>Drops a connection and reconnects.</summary>
    private void Drop(RequestConnection former)
    {
        lock (_gate)
        {
            if (_connection != former || _disposed.IsCancellationRequested)
            {
                return;
            }

            _connection = null;
            _outcome = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _connecting = Task.Run(() => ReconnectAsync(former));
        }

        lost?.Invoke();
    }

    /// <summary>Keeps the present connection unless a new one reaches another node, so that requests keep their outcomes.</summary>
    private async Task ProbeAsync(RequestConnection current)
    {
        RequestConnection? unused;
        try
        {
            unused = await TryConnectAsync(FirstConnectTimeout).ConfigureAwait(false);
        }
        catch (LatticeAccessException)
        {
            // Requests on the present connection report a rejection.
            return;
        }

        lock (_gate)
        {
            if (unused is { } made && IsOtherNode(made, current) && _connection == current && !_disposed.IsCancellationRequested)
            {
                (_connection, unused) = (made, current);
                _ = DetachedTask.Run(() => DropWhenEndedAsync(made));
            }
        }

        unused?.Dispose();
    }

    /// <summary>A restored cluster may have a node with the same id behind the same address.</summary>
    private bool IsOtherNode(RequestConnection made, RequestConnection current) =>
        made.Greeting.Node != current.Greeting.Node || (histories.Admits(made.History.Id) && !histories.Admits(current.History.Id));

    private Task ReconnectAsync(RequestConnection former)
    {
        former.Dispose();
        return ConnectUntilDoneAsync();
    }

    private async Task ConnectUntilDoneAsync()
    {
        TimeSpan pause = FirstPause;
        TimeSpan timeout = FirstConnectTimeout;
        while (!_disposed.IsCancellationRequested)
        {
            try
            {
                if (await TryConnectAsync(timeout).ConfigureAwait(false) is { } made)
                {
                    Interlocked.Exchange(ref _suspectUntil, 0);
                    _refusal = null;
                    _connection = made;
                    _outcome.TrySetResult();
                    _ = DropWhenEndedAsync(made);
                    return;
                }
            }
            catch (LatticeAccessException e)
            {
                // Retries continue: the token may be created, or the certificate renewed, later. Callers wait for the next attempt.
                _refusal = e;
                ReportRejection(e);
            }
            finally
            {
                _firstAttempt.TrySetResult();
            }

            await Task.Delay(pause, _disposed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
            timeout = timeout * 2 < LongestConnectTimeout ? timeout * 2 : LongestConnectTimeout;
        }

        _outcome.TrySetCanceled();
    }

    private void ReportRejection(LatticeAccessException rejection)
    {
        lock (_gate)
        {
            TaskWaits.Observe(_outcome.Task);
            _outcome.TrySetException(rejection);
            _outcome = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private async Task DropWhenEndedAsync(RequestConnection made)
    {
        await made.Ended.ConfigureAwait(false);
        Drop(made);
    }

    private async Task<RequestConnection?> TryConnectAsync(TimeSpan within)
    {
        RequestConnection? requests = null;
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token);
            deadline.CancelAfter(within);
            IPEndPoint endpoint = await GatewayAddress.FindAsync(address, _attempts++, deadline.Token).ConfigureAwait(false);
            requests = await OpenAsync(endpoint, deadline.Token).ConfigureAwait(false);
            if (requests is null)
            {
                return null;
            }

            if (requests.Greeting.Topology.Name is var name && name != options.AdoptName(name))
            {
                throw new LatticeUnavailableException($"The node at {address} belongs to the cluster '{name}'.");
            }

            requests.OnHistory = histories.See;
            histories.See(requests.History);
            return requests;
        }
        catch (Exception e)
        {
            // The next attempt may succeed. Callers get an error only if no gateway is left.
            requests?.Dispose();
            _standbyNotice = (e as StandbyReplyException)?.Message;
            return e is LatticeAccessException or TlsFilesException
                ? throw new LatticeAccessException((e as LatticeAccessException)?.Refusal, e.Message, e)
                : null;
        }
    }
}
