using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Lattice.Client;
using Lattice.Client.Core;
using Lattice.Client.Core.Applications;
using Lattice.Client.Core.Recipes;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;

namespace Lattice.Orleans.Connections;

/// <summary>
/// The client as the providers see it: each request without a caller is <see cref="BackgroundWork"/>. That includes the polling and the
/// heartbeats for which Orleans calls the providers. It refuses the writes of erased grains.
/// </summary>
[SuppressMessage("Usage", "MA0100", Justification = "A request keeps the mark that it had at its start.")]
internal sealed class ProviderClient(ILatticeClient inner, GrainCalls calls, ClosedGrains closed)
    : ILatticeClient,
        IClientClock,
        IClientHistory,
        ILimitedScans,
        IErasingClient
{
    public TimeProvider Time => IClientClock.Of(inner);

    public HistoryIds History => IClientHistory.Of(inner);

    public Task<LatticeRecord?> GetAsync(
        ReadOnlyMemory<byte> key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    )
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.GetAsync(key, consistency, cancellation);
    }

    public Task<ulong> PutAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    )
    {
        closed.RequireOpen(key.Span);
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.PutAsync(key, value, timeToLive, cancellation);
    }

    public Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default)
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.DeleteUncheckedAsync(key, cancellation);
    }

    public Task<CompareAndSetResult> CompareAndSetAsync(
        ReadOnlyMemory<byte> key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    )
    {
        closed.RequireOpen(key.Span);
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.CompareAndSetAsync(key, expected, value, timeToLive, cancellation);
    }

    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation = default)
    {
        closed.RequireOpen(command);
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.ExecuteAsync(command with { KeepsIndexes = true }, cancellation);
    }

    public IAsyncEnumerable<ScannedRecord> ScanAsync(
        ReadOnlyMemory<byte> from = default,
        ReadOnlyMemory<byte> to = default,
        bool keysOnly = false,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) => MarkIfNoCaller(inner.ScanAsync(from, to, keysOnly, consistency, cancellation));

    public IAsyncEnumerable<ScannedRecord> ScanAsync(KeyRange range, uint wanted, bool keysOnly, CancellationToken cancellation) =>
        MarkIfNoCaller(ILimitedScans.Of(inner, range, wanted, keysOnly, cancellation));

    public IAsyncEnumerable<ScannedRecord> ScanEndsAsync(KeyRange range, CancellationToken cancellation) =>
        MarkIfNoCaller(ILimitedScans.EndsOf(inner, range, cancellation));

    public IAsyncEnumerable<Change> WatchAsync(
        KeyRange range,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) => MarkIfNoCaller(inner.WatchAsync(range, after, options, cancellation));

    public Task<WatchToken> GetWatchTokenAsync(KeyRange range, CancellationToken cancellation = default)
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.GetWatchTokenAsync(range, cancellation);
    }

    public Task<ulong> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellation = default)
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.GrantLeaseAsync(timeToLive, cancellation);
    }

    public Task<bool> RenewLeaseAsync(ulong lease, TimeSpan timeToLive, CancellationToken cancellation = default)
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.RenewLeaseAsync(lease, timeToLive, cancellation);
    }

    public Task<bool> RevokeLeaseAsync(ulong lease, CancellationToken cancellation = default)
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.RevokeLeaseAsync(lease, cancellation);
    }

    public Task<LeaseInfo?> GetLeaseAsync(ulong lease, CancellationToken cancellation = default)
    {
        using BackgroundWork.Scope? scope = EnterIfNoCaller();
        return inner.GetLeaseAsync(lease, cancellation);
    }

    public Task<EraseReply> WithdrawAsync(EraseArguments erasure) => IErasingClient.WithdrawAsync(inner, erasure);

    private bool IsBackground => ClientTelemetry.IsTraced && !calls.HasCaller;

    /// <summary>Each step of an enumeration runs in the context of its reader, so each needs the mark.</summary>
    private static async IAsyncEnumerable<T> MarkAsync<T>(
        IAsyncEnumerable<T> items,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        IAsyncEnumerator<T> reader = items.GetAsyncEnumerator(cancellation);
        await using (reader.ConfigureAwait(false))
        {
            while (await MoveNextAsync().ConfigureAwait(false))
            {
                yield return reader.Current;
            }
        }

        ValueTask<bool> MoveNextAsync()
        {
            using BackgroundWork.Scope scope = BackgroundWork.Enter();
            return reader.MoveNextAsync();
        }
    }

    private BackgroundWork.Scope? EnterIfNoCaller() => IsBackground ? BackgroundWork.Enter() : null;

    private IAsyncEnumerable<T> MarkIfNoCaller<T>(IAsyncEnumerable<T> items) => IsBackground ? MarkAsync(items) : items;
}
