using Lattice.Client.Core.Coordination;
using Lattice.Client.Core.Recipes;

namespace Lattice.Client;

/// <summary>A lease that renews itself until it is disposed. Its records are deleted when it ends.</summary>
public sealed class LatticeLease : IAsyncDisposable
{
    private readonly ILatticeClient _client;
    private readonly KeepAlive _keepAlive;
    private int _isDisposed;

    internal LatticeLease(ILatticeClient client, ulong id, TimeSpan timeToLive, long sent)
    {
        (_client, Id) = (client, id);
        _keepAlive = new KeepAlive(IClientClock.Of(client), timeToLive, sent, lost =>
            client.RenewLeaseAsync(id, KeepAlive.WithSkew(timeToLive), lost)
        );
    }

    /// <summary>Id of the lease.</summary>
    public ulong Id { get; }

    /// <summary>Cancelled before the lease can expire, when a renewal finds it revoked, and when it is disposed.</summary>
    public CancellationToken Lost => _keepAlive.Lost;

    /// <summary>Sets a record that is deleted when the lease ends. Returns its revision.</summary>
    /// <exception cref="LatticeLeaseExpiredException">The lease has ended.</exception>
    public async Task<ulong> PutAsync(string key, ReadOnlyMemory<byte> value, CancellationToken cancellation = default) =>
        (await _client.Transaction().PutWithLease(key, value, Id).CommitAsync(cancellation).ConfigureAwait(false)).Revision;

    /// <inheritdoc cref="PutAsync(string, ReadOnlyMemory{byte}, CancellationToken)"/>
    public Task<ulong> PutAsync(string key, string value, CancellationToken cancellation = default) =>
        PutAsync(key, RecordExtensions.Bytes(value), cancellation);

    /// <summary>Revokes the lease. If the cluster is unavailable, the lease expires instead.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _keepAlive.Dispose();
            await Failures.BestEffortAsync(_client.RevokeLeaseAsync(Id, CancellationToken.None)).ConfigureAwait(false);
        }
    }
}
