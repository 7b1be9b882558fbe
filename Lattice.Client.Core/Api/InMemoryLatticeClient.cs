using System.Runtime.CompilerServices;
using Lattice.Client.Core.Groups;
using Lattice.Client.Core.InMemory;
using Lattice.Client.Core.Recipes;
using Lattice.Client.Core.Watches;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Threading;

namespace Lattice.Client;

/// <summary>
/// A store in memory, for unit tests. It behaves as a cluster with the default limits that never fails. Thread-safe. Expiry, leases and
/// locks follow the given clock.
/// </summary>
public sealed class InMemoryLatticeClient : ILatticeClient, IClientClock, IErasingClient
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly MemoryHistory _history = new();
    private readonly MemoryStore _store;
    private readonly TimeProvider _time;

    /// <summary>Creates an empty store.</summary>
    /// <param name="time">The clock. Default: that of the system.</param>
    public InMemoryLatticeClient(TimeProvider? time = null) => (_time, _store) = (time ?? TimeProvider.System, new MemoryStore(_history));

    TimeProvider IClientClock.Time => _time;

    /// <inheritdoc/>
    public Task<LatticeRecord?> GetAsync(
        ReadOnlyMemory<byte> key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) => RunAsync(() => _store.Execute(new Command([], [Operation.Get(key)])).Records[0], cancellation);

    /// <inheritdoc/>
    public Task<LatticeRecord?> GetAsync(
        string key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) => GetAsync(RecordExtensions.Bytes(key), consistency, cancellation);

    /// <inheritdoc/>
    public Task<ulong> PutAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => RunAsync(() => _store.Execute(new Command([], [Operation.Put(key, value, timeToLive)])).Revision, cancellation);

    /// <inheritdoc/>
    public Task<ulong> PutAsync(string key, string value, TimeSpan? timeToLive = null, CancellationToken cancellation = default) =>
        this.PutAsync(key, RecordExtensions.Bytes(value), timeToLive, cancellation);

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
        RunAsync(() => _store.Execute(new Command([], [Operation.Delete(key)])).Records[0] is not null, cancellation);

    /// <inheritdoc/>
    public Task<bool> DeleteAsync(string key, CancellationToken cancellation = default) =>
        DeleteAsync(RecordExtensions.Bytes(key), cancellation);

    /// <inheritdoc/>
    public async Task<CompareAndSetResult> CompareAndSetAsync(
        ReadOnlyMemory<byte> key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    )
    {
        var command = new Command([expected.Of(key)], [Operation.Put(key, value, timeToLive)]);
        CommandResult result = await ExecuteAsync(command, cancellation).ConfigureAwait(false);
        return result.Status == CommandStatus.Done ? new(true, result.Revision, null) : new(false, 0, result.Records[0]);
    }

    /// <inheritdoc/>
    public Task<CompareAndSetResult> CompareAndSetAsync(
        string key,
        Expected expected,
        string value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => this.CompareAndSetAsync(key, expected, RecordExtensions.Bytes(value), timeToLive, cancellation);

    /// <inheritdoc/>
    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation = default) =>
        RunAsync(() => _store.Execute(command), cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<ScannedRecord> ScanAsync(
        ReadOnlyMemory<byte> from = default,
        ReadOnlyMemory<byte> to = default,
        bool keysOnly = false,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        foreach (ScannedRecord found in await RunAsync(() => _store.Scan(new KeyRange(from, to)), cancellation).ConfigureAwait(false))
        {
            cancellation.ThrowIfCancellationRequested();
            yield return keysOnly ? found with { Record = found.Record with { Value = default } } : found;
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<ScannedRecord> ScanPrefixAsync(string prefix, CancellationToken cancellation = default) =>
        this.ScanLocalAsync(KeyRange.Prefix(prefix), cancellation);

    /// <inheritdoc/>
    public async IAsyncEnumerable<Change> WatchAsync(
        KeyRange range,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        WatchHub.Check(range, after);
        after ??= await GetWatchTokenAsync(range, cancellation).ConfigureAwait(false);
        for (DateTimeOffset progressAt = DateTimeOffset.MinValue; ; )
        {
            ((List<Change> changes, after, Task written), DateTimeOffset expiry) = await RunAsync(
                    () => (_history.Read(range, after), _store.NextExpiry),
                    cancellation
                )
                .ConfigureAwait(false);
            if (_time.GetUtcNow() >= progressAt)
            {
                progressAt = _time.GetUtcNow() + ProgressInterval;
                if (options.HasFlag(WatchOptions.ReportProgress))
                {
                    changes.Add(new Change(ChangeKind.Progress, default, 0) { Token = after });
                }
            }

            foreach (Change change in changes)
            {
                cancellation.ThrowIfCancellationRequested();
                yield return options.HasFlag(WatchOptions.IncludePrevious) ? change : change with { Previous = null };
            }

            await WaitAsync(written, expiry < progressAt ? expiry : progressAt, cancellation).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public Task<WatchToken> GetWatchTokenAsync(KeyRange range, CancellationToken cancellation = default) =>
        RunAsync(() => _history.TokenOf(range), cancellation);

    /// <inheritdoc/>
    public Task<ulong> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellation = default)
    {
        ClusterLeases.CheckTimeToLive(timeToLive);
        return RunAsync(() => _store.Grant(timeToLive), cancellation);
    }

    /// <inheritdoc/>
    public Task<bool> RenewLeaseAsync(ulong lease, TimeSpan timeToLive, CancellationToken cancellation = default)
    {
        ClusterLeases.CheckTimeToLive(timeToLive);
        return RunAsync(() => _store.Renew(lease, timeToLive), cancellation);
    }

    /// <inheritdoc/>
    public Task<bool> RevokeLeaseAsync(ulong lease, CancellationToken cancellation = default) =>
        RunAsync(() => _store.Revoke(lease), cancellation);

    /// <inheritdoc/>
    public Task<LeaseInfo?> GetLeaseAsync(ulong lease, CancellationToken cancellation = default) =>
        RunAsync(() => _store.FindLease(lease), cancellation);

    /// <summary>Discards all past changes. Watches that still need them fail with <see cref="LatticeWatchExpiredException"/>.</summary>
    public void DiscardHistory()
    {
        lock (_gate)
        {
            _history.Trim(0);
        }
    }

    Task<EraseReply> IErasingClient.WithdrawAsync(EraseArguments erasure) =>
        Task.FromResult(new EraseReply((ulong)IClientClock.Of(this).GetUtcNow().ToUnixTimeMilliseconds(), Refusal: null));

    private async Task WaitAsync(Task written, DateTimeOffset until, CancellationToken cancellation)
    {
        DateTimeOffset now = _time.GetUtcNow();
        if (now < until)
        {
            TimeSpan wait = TimeSpan.FromMilliseconds(Math.Ceiling((until - now).TotalMilliseconds));
            Task waiting = written.WaitAsync(wait, _time, cancellation);

            // A test may have advanced its clock while the timer was set. That timer would be late, so the caller begins again.
            if (_time.GetUtcNow() - now < TimeSpan.FromMilliseconds(1))
            {
                await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            TaskWaits.Observe(waiting);
        }
    }

    private Task<T> RunAsync<T>(Func<T> request, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(cancellation);
        }

        try
        {
            DateTimeOffset now = _time.GetUtcNow();
            lock (_gate)
            {
                _store.AdvanceTo(now);
                return Task.FromResult(request());
            }
        }
        catch (Exception e)
        {
            return Task.FromException<T>(e);
        }
    }
}
