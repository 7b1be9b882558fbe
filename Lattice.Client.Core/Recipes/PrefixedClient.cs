using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Recipes;

/// <summary>The keys of another client that begin with a prefix.</summary>
internal sealed class PrefixedClient(ILatticeClient inner, ReadOnlyMemory<byte> prefix)
    : ILatticeClient,
        IClientClock,
        IClientHistory,
        ILimitedScans
{
    public TimeProvider Time => IClientClock.Of(inner);

    public HistoryIds History => IClientHistory.Of(inner);

    /// <summary>Returns all that a client puts before its keys.</summary>
    public static byte[] PrefixOf(ILatticeClient client) => client is PrefixedClient view ? view.WholePrefix : [];

    private byte[] WholePrefix => [.. PrefixOf(inner), .. prefix.Span];

    public Task<LatticeRecord?> GetAsync(
        ReadOnlyMemory<byte> key,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    ) => inner.GetAsync(Full(key), consistency, cancellation);

    public Task<ulong> PutAsync(
        ReadOnlyMemory<byte> key,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => inner.PutAsync(Full(key), value, timeToLive, cancellation);

    public Task<bool> DeleteAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation = default) =>
        inner.DeleteAsync(Full(key), cancellation);

    public Task<CompareAndSetResult> CompareAndSetAsync(
        ReadOnlyMemory<byte> key,
        Expected expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null,
        CancellationToken cancellation = default
    ) => inner.CompareAndSetAsync(Full(key), expected, value, timeToLive, cancellation);

    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation = default) =>
        inner.ExecuteAsync(
            command with
            {
                Conditions = [.. command.Conditions.Select(c => c with { Key = Full(c.Key) })],
                Operations = [.. command.Operations.Select(o => o with { Key = Full(o.Key) })],
            },
            cancellation
        );

    public IAsyncEnumerable<ScannedRecord> ScanAsync(
        ReadOnlyMemory<byte> from = default,
        ReadOnlyMemory<byte> to = default,
        bool keysOnly = false,
        ReadConsistency consistency = ReadConsistency.Linearizable,
        CancellationToken cancellation = default
    )
    {
        KeyRange range = Full(new KeyRange(from, to));
        return Shortened(inner.ScanAsync(range.From, range.To, keysOnly, consistency, cancellation));
    }

    public IAsyncEnumerable<ScannedRecord> ScanAsync(KeyRange range, uint wanted, bool keysOnly, CancellationToken cancellation) =>
        Shortened(ILimitedScans.Of(inner, Full(range), wanted, keysOnly, cancellation));

    public IAsyncEnumerable<ScannedRecord> ScanEndsAsync(KeyRange range, CancellationToken cancellation) =>
        Shortened(ILimitedScans.EndsOf(inner, Full(range), cancellation));

    public IAsyncEnumerable<Change> WatchAsync(
        KeyRange range,
        WatchToken? after = null,
        WatchOptions options = WatchOptions.None,
        CancellationToken cancellation = default
    ) =>
        inner
            .WatchAsync(Full(range), after, options, cancellation)
            .Where(change => change.Kind == ChangeKind.Progress || change.Key.Length > prefix.Length)
            .Select(change => change.Kind == ChangeKind.Progress ? change : change with { Key = change.Key[prefix.Length..] });

    public Task<WatchToken> GetWatchTokenAsync(KeyRange range, CancellationToken cancellation = default) =>
        inner.GetWatchTokenAsync(Full(range), cancellation);

    public Task<ulong> GrantLeaseAsync(TimeSpan timeToLive, CancellationToken cancellation = default) =>
        inner.GrantLeaseAsync(timeToLive, cancellation);

    public Task<bool> RenewLeaseAsync(ulong lease, TimeSpan timeToLive, CancellationToken cancellation = default) =>
        inner.RenewLeaseAsync(lease, timeToLive, cancellation);

    public Task<bool> RevokeLeaseAsync(ulong lease, CancellationToken cancellation = default) =>
        inner.RevokeLeaseAsync(lease, cancellation);

    public Task<LeaseInfo?> GetLeaseAsync(ulong lease, CancellationToken cancellation = default) =>
        inner.GetLeaseAsync(lease, cancellation);

    // An empty key stays empty, and is rejected as by every client. So the prefix itself is no key of the view.
    private ReadOnlyMemory<byte> Full(ReadOnlyMemory<byte> key) => key.IsEmpty ? key : (byte[])[.. prefix.Span, .. key.Span];

    private KeyRange Full(KeyRange range) =>
        new(range.From.IsEmpty ? prefix : Full(range.From), range.To.IsEmpty ? KeyRange.Prefix(prefix).To : Full(range.To));

    private IAsyncEnumerable<ScannedRecord> Shortened(IAsyncEnumerable<ScannedRecord> records) =>
        records.Where(found => found.Key.Length > prefix.Length).Select(found => found with { Key = found.Key[prefix.Length..] });
}
