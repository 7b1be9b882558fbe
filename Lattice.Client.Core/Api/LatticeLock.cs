using Lattice.Client.Core.Coordination;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>
/// A held lock. It renews itself until it is disposed. A paused process can lose a lock unnoticed, so protect writes with
/// <see cref="Guard"/> or <see cref="FencingToken"/>.
/// </summary>
public sealed class LatticeLock : IAsyncDisposable
{
    private readonly ILatticeClient _client;
    private readonly KeepAlive _keepAlive;
    private int _isDisposed;

    internal LatticeLock(ILatticeClient client, string key, ulong revision, TimeSpan timeToLive, long sent)
    {
        (_client, Key) = (client, key);
        Guard = Condition.HasRevision(RecordExtensions.Bytes(key), revision);
        var renew = new Command([Guard], [Operation.Expire(Guard.Key, KeepAlive.WithSkew(timeToLive))]);
        _keepAlive = new KeepAlive(IClientClock.Of(client), timeToLive, sent, async lost =>
            (await client.ExecuteAsync(renew, lost).ConfigureAwait(false)).Status == CommandStatus.Done
        );
    }

    /// <summary>Key of the holder's record.</summary>
    public string Key { get; }

    /// <summary>Greater than that of every earlier holder of this lock. Renewals do not change it.</summary>
    public ulong FencingToken => Guard.Revision;

    /// <summary>A condition that holds as long as the lock is held. Use it with a client that has the same prefix.</summary>
    public Condition Guard { get; }

    /// <summary>Cancelled before the lock can expire, when a renewal finds its record deleted, and when it is disposed.</summary>
    public CancellationToken Lost => _keepAlive.Lost;

    /// <inheritdoc cref="KeepAlive.TimeLeft"/>
    internal TimeSpan TimeLeft => _keepAlive.TimeLeft;

    /// <summary>Releases the lock. If the cluster is unavailable, the lock expires instead.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 0)
        {
            _keepAlive.Dispose();
            await Failures.BestEffortAsync(ReleaseAsync()).ConfigureAwait(false);
        }
    }

    private async Task ReleaseAsync()
    {
        await _client.DeleteAsync(Guard.Key, CancellationToken.None).ConfigureAwait(false);
        ContenderIds.Return(Key);
    }
}

/// <summary>Options of a lock.</summary>
public sealed record LatticeLockOptions
{
    private static readonly string ThisProcess = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>Time until the lock of a crashed holder is free, from 1 s to 1 day. Default: 15 s.</summary>
    public TimeSpan TimeToLive { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Value of the contender's record, for operators. Default: machine and process id.</summary>
    public string Owner { get; init; } = ThisProcess;
}
