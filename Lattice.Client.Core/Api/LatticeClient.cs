using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Gateways;
using Lattice.Client.Core.Groups;
using Lattice.Client.Core.Recipes;
using Lattice.Client.Core.Watches;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Threading;

namespace Lattice.Client;

/// <summary>
/// A client of a Lattice cluster. Create one for each process: all members are thread-safe, and concurrent requests share network
/// calls. Requests are retried when a node fails, and a retried write is applied only once.
/// </summary>
public sealed partial class LatticeClient : ILatticeClient, IClientHistory, ILimitedScans, IErasingClient, IAsyncDisposable
{
    private readonly LatticeClientOptions _options;
    private readonly IGatewayPool _pool;

    // Not needed for administration.
    private readonly Lazy<GroupRouter> _router;
    private readonly GatewayCalls _calls;
    private readonly ConcurrentDictionary<(uint Group, ReadConsistency Consistency), GroupReader> _readers = new();
    private readonly PageLane _pages;
    private readonly ShardMap _map;
    private readonly ClusterWriter _writer;
    private readonly ClusterLeases _leases;
    private readonly WatchHub _watches;

    /// <summary>Creates a client that connects on first use.</summary>
    internal LatticeClient(LatticeClientOptions options, IGatewayPool? pool = null)
    {
        options.Validate();
        _options = options;
        _pool = pool ?? new GatewayPool(options);
        _calls = new GatewayCalls(_pool, options);
        var queue = new TurnQueue(options.Runtime.Time);
        _pages = new PageLane(queue);
        _map = new ShardMap(_pool, _calls, new LockCauses(group => Reader(group, ReadConsistency.Linearizable), options), options);
        _router = new Lazy<GroupRouter>(() => new GroupRouter(_pool.Choose, options) { OnUnknownGroup = _map.Refresh });
        _writer = new ClusterWriter(_map, _router, queue, options);
        _leases = new ClusterLeases(this, _map, group => Reader(group, ReadConsistency.Linearizable), options.Runtime);
        _watches = new WatchHub(_map, _router, options);
        Administration = new LatticeAdminClient(_calls);
    }

    /// <summary>Status and administration of the cluster, over the connections of this client.</summary>
    public LatticeAdminClient Administration { get; }

    HistoryIds IClientHistory.History => _pool.History;

    /// <summary>The connected gateways.</summary>
    internal IEnumerable<NodeGateway> Gateways => _pool.Connected;

    /// <summary>Connects to the cluster through the first gateway that answers.</summary>
    /// <exception cref="LatticeUnavailableException">
    /// No gateway answered within <see cref="LatticeClientOptions.RequestTimeout"/>.
    /// </exception>
    /// <exception cref="LatticeAccessException">The cluster rejects the token or the certificate.</exception>
    public static async Task<LatticeClient> ConnectAsync(LatticeClientOptions options, CancellationToken cancellation = default)
    {
        var client = new LatticeClient(options);
        try
        {
            await client.ConnectAsync(cancellation).ConfigureAwait(false);
            return client;
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Connects to the cluster of the first gateway that answers, whatever its name.</summary>
    /// <param name="gateways">Addresses of one or more gateways: <c>host:port,host:port</c>.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    /// <inheritdoc cref="ConnectAsync(LatticeClientOptions, CancellationToken)"/>
    [OverloadResolutionPriority(-1)] // Keeps ConnectAsync(new() { ... }) unambiguous.
    public static Task<LatticeClient> ConnectAsync(string gateways, CancellationToken cancellation = default)
    {
        var options = new LatticeClientOptions { ClusterName = "" };
        options.AddGateways(gateways);
        return ConnectAsync(options, cancellation);
    }

    /// <summary>Connects now instead of with the first request.</summary>
    /// <exception cref="LatticeException">No gateway answered in time, or the cluster rejects this client.</exception>
    internal Task ConnectAsync(CancellationToken cancellation) => _calls.ConnectAsync(cancellation);

    /// <inheritdoc/>
    public Task<LatticeRecord?> GetAsync(
        ReadOnlyMemory<byte> key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) =>
        ClientTelemetry.IsEnabled
            ? ClientTelemetry.MeasureAsync("get", _options.ClusterName, (Client: this, key, consistency, cancellation), static call =>
                call.Client.ReadAsync(call.key, call.consistency, call.cancellation)
            )
            : ReadAsync(key, consistency, cancellation);

    /// <inheritdoc/>
    public Task<LatticeRecord?> GetAsync(
        string key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) => GetAsync(Bytes(key), consistency, cancellation);

    /// <inheritdoc/>
    public async Task<ulong> PutAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    )
    {
        var put = new Command([], [Operation.Put(key, value, timeToLive)]);
        return (await ExecuteAsync(put, cancellation).ConfigureAwait(false)).Revision;
    }

    /// <inheritdoc/>
    public Task<ulong> PutAsync(string key, string value, TimeSpan? timeToLive = null, CancellationToken cancellation = default) =>
        PutAsync(Bytes(key), Bytes(value), timeToLive, cancellation);

    /// <inheritdoc/>
    public async Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
        (await ExecuteAsync(new Command([], [Operation.Delete(key)]), cancellation).ConfigureAwait(false)).Records[0] is not null;

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) => DeleteAsync(Bytes(key), cancellation);

    /// <inheritdoc/>
    public async Task<CompareAndSetResult> CompareAndSetAsync(
        ReadOnlyMemory<byte> key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    )
    {
        var put = new Command([expected.Of(key)], [Operation.Put(key, value, timeToLive)]);
        CommandResult result = await ExecuteAsync(put, cancellation).ConfigureAwait(false);
        return result.Status == CommandStatus.Done
            ? new CompareAndSetResult(true, result.Revision, null)
            : new CompareAndSetResult(false, 0, result.Records[0]);
    }

    /// <inheritdoc/>
    public Task<CompareAndSetResult> CompareAndSetAsync(
        string key,
        Expected expected,
        string value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => CompareAndSetAsync(Bytes(key), expected, Bytes(value), timeToLive, cancellation);

    /// <inheritdoc/>
    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation = default) =>
        IndexedStates.NeedsCheck(command) ? CheckAndSendAsync(command, cancellation) : SendAsync(command, cancellation);

    /// <inheritdoc/>
    public IAsyncEnumerable<ScannedRecord> ScanAsync(
        ReadOnlyMemory<byte> from = default,
        ReadOnlyMemory<byte> to = default,
        bool keysOnly = false,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    )
    {
        // The records with one tag show one moment if they fit in a full page. A token with grants gets only full pages of leases.
        uint first = new KeyRange(from, to).Slot is null && !SystemKeys.IsSystem(from.Span) ? MergedScan.FirstRecords : 0;
        return ScanFromAsync(new ScanPage(from, to, first, keysOnly), consistency, cancellation);
    }

    Task<EraseReply> IErasingClient.WithdrawAsync(EraseArguments erasure) =>
        _calls.CallAsync(AdminCalls.Erase, erasure, CancellationToken.None);

    IAsyncEnumerable<ScannedRecord> ILimitedScans.ScanAsync(KeyRange range, uint wanted, bool keysOnly, CancellationToken cancellation) =>
        ScanFromAsync(new ScanPage(range.From, range.To, wanted, keysOnly), ReadConsistency.Linearizable, cancellation);

    IAsyncEnumerable<ScannedRecord> ILimitedScans.ScanEndsAsync(KeyRange range, CancellationToken cancellation) =>
        ScanFromAsync(
            new ScanPage(range.From, range.To, 0, KeysOnly: true) { EndsOnly = true },
            ReadConsistency.Linearizable,
            cancellation
        );

    /// <inheritdoc/>
    public IAsyncEnumerable<ScannedRecord> ScanPrefixAsync(string prefix, CancellationToken cancellation = default)
    {
        byte[] from = Bytes(prefix);
        return ScanAsync(from, EndOfPrefix(from), cancellation: cancellation);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<Change> WatchAsync(
        KeyRange range,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => _watches.WatchAsync(range, after, options, backlog: null, cancellation);

    /// <inheritdoc/>
    public Task<WatchToken> GetWatchTokenAsync(KeyRange range, CancellationToken cancellation = default) =>
        _watches.GetTokenAsync(range, cancellation);

    /// <inheritdoc/>
    public Task<ulong> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellation = default) =>
        _leases.GrantAsync(timeToLive, cancellation);

    /// <inheritdoc/>
    public Task<bool> RenewLeaseAsync(ulong lease, TimeSpan timeToLive, CancellationToken cancellation = default) =>
        _leases.RenewAsync(lease, timeToLive, cancellation);

    /// <inheritdoc/>
    public Task<bool> RevokeLeaseAsync(ulong lease, CancellationToken cancellation = default) => _leases.RevokeAsync(lease, cancellation);

    /// <inheritdoc/>
    public Task<LeaseInfo?> GetLeaseAsync(ulong lease, CancellationToken cancellation = default) => _leases.GetAsync(lease, cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _watches.EndAll();
        await _writer.DrainAsync().ConfigureAwait(false);
        await _pool.DisposeAsync().ConfigureAwait(false);
    }

    internal ClientRuntime Runtime => _options.Runtime;

    /// <summary>Waits until the keys of this client's transactions are unlocked. <see cref="DisposeAsync"/> does that too.</summary>
    internal Task DrainAsync() => _writer.DrainAsync();

    /// <summary>A watch that reports its progress, and how much it holds for its reader.</summary>
    internal IAsyncEnumerable<Change> WatchAsync(KeyRange range, WatchToken after, WatchBacklog backlog, CancellationToken cancellation) =>
        _watches.WatchAsync(range, after, WatchOptions.ReportProgress, backlog, cancellation);

    internal TransactionBarrier CreateBarrier() => new(_map, _writer, _router.Value, _options);

    /// <summary>The first key after all keys with the prefix; empty if there is none.</summary>
    internal static byte[] EndOfPrefix(ReadOnlySpan<byte> prefix)
    {
        int length = prefix.Length;
        while (length > 0 && prefix[length - 1] == byte.MaxValue)
        {
            length--;
        }

        byte[] end = prefix[..length].ToArray();
        if (length > 0)
        {
            end[^1]++;
        }

        return end;
    }

    private async IAsyncEnumerable<ScannedRecord> ScanFromAsync(
        ScanPage first,
        ReadConsistency consistency,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        int? slot = new KeyRange(first.From, first.To).Slot;
        MergedScan? scan = null;
        ReadOnlyMemory<byte>? last = null;
        Func<Topology, Task<ScannedRecord?>> next = async known =>
        {
            // After a rejection, a new scan continues after the last record, with the groups that have the slots then.
            MergedScan current = scan
                ?? new MergedScan(
                    known,
                    group => Reader(group, consistency),
                    last is { } key ? first with { From = (byte[])[.. key.Span, 0] } : first,
                    slot
                );
            scan = null;
            ScannedRecord? record = await current.NextAsync(cancellation).ConfigureAwait(false);
            scan = current;
            return record;
        };
        while (await _map.ReadAsync(next, cancellation).ConfigureAwait(false) is { } record)
        {
            last = record.Key;
            yield return record;
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private Task<LatticeRecord?> ReadAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency, CancellationToken cancellation) =>
        _map.ReadAsync(
            known => Reader(known.GroupOf(SlotHash.SlotOf(key.Span)), consistency).GetAsync(key, known, cancellation),
            cancellation
        );

    private GroupReader Reader(uint group, ReadConsistency consistency) =>
        _readers.GetOrAdd(
            (group, consistency),
            static (id, self) => new GroupReader(id.Group, id.Consistency, self._router.Value, self._pages, self._options),
            this
        );

    private async Task<CommandResult> CheckAndSendAsync(Command command, CancellationToken cancellation)
    {
        await IndexedStates.CheckAsync(this, command, cancellation).ConfigureAwait(false);
        return await SendAsync(command, cancellation).ConfigureAwait(false);
    }

    private Task<CommandResult> SendAsync(Command command, CancellationToken cancellation) =>
        ClientTelemetry.IsEnabled
            ? ClientTelemetry.MeasureAsync(
                ClientTelemetry.NameOf(command),
                _options.ClusterName,
                (Writer: _writer, command, cancellation),
                static call => call.Writer.ExecuteAsync(call.command, call.cancellation)
            )
            : _writer.ExecuteAsync(command, cancellation);
}
