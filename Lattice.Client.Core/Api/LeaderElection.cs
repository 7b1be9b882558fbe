using System.Runtime.CompilerServices;
using Lattice.Client.Core.Coordination;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>The leader of a <see cref="LeaderElection"/>.</summary>
/// <param name="Candidate">The text with which it campaigned, such as its address.</param>
/// <param name="FencingToken">Greater than that of every earlier leader.</param>
public sealed record ElectedLeader(string Candidate, ulong FencingToken);

/// <summary>Elects one of an application's processes, in the order of their arrival. Thread-safe.</summary>
/// <param name="client">The client.</param>
/// <param name="name">Name of the election, without <c>}</c>. Its records are under <c>elections/{name}/</c>.</param>
public sealed class LeaderElection(ILatticeClient client, string name)
{
    private readonly ContenderQueue _queue = new(client, "elections", name);

    /// <summary>Time until a crashed leader is replaced, from 1 s to 1 day. Default: 15 s.</summary>
    public TimeSpan TimeToLive { get; init; } = new LatticeLockOptions().TimeToLive;

    /// <summary>Waits until the candidate leads, also while the cluster is unavailable. Dispose the result to resign.</summary>
    /// <exception cref="LatticeException">The cluster rejects the client or the request.</exception>
    public async Task<LatticeLock> CampaignAsync(string candidate, CancellationToken cancellation = default)
    {
        var options = new LatticeLockOptions { TimeToLive = TimeToLive, Owner = candidate };
        return (
            await RetryAsync(() => _queue.AcquireAsync(options, Timeout.InfiniteTimeSpan, cancellation), cancellation).ConfigureAwait(false)
        )!;
    }

    /// <summary>Runs work as the leader. After a loss of leadership, it cancels the work, awaits it, and campaigns again.</summary>
    /// <returns>Ends when the work completes while leading, or fails. The candidate has then resigned.</returns>
    public async Task RunAsync(string candidate, Func<LatticeLock, CancellationToken, Task> work, CancellationToken cancellation = default)
    {
        for (bool isDone = false; !isDone; )
        {
            LatticeLock leadership = await CampaignAsync(candidate, cancellation).ConfigureAwait(false);
            await using (leadership.ConfigureAwait(false))
            {
                using var leading = CancellationTokenSource.CreateLinkedTokenSource(leadership.Lost, cancellation);
                try
                {
                    await work(leadership, leading.Token).ConfigureAwait(false);
                    isDone = !leadership.Lost.IsCancellationRequested;
                }
                catch (OperationCanceledException) when (leadership.Lost.IsCancellationRequested)
                {
                    cancellation.ThrowIfCancellationRequested();
                }
            }
        }
    }

    /// <summary>Reads the leader. Returns null if there is no candidate.</summary>
    /// <exception cref="LatticeException">The read failed.</exception>
    public async Task<ElectedLeader?> GetLeaderAsync(CancellationToken cancellation = default)
    {
        ScannedRecord? first = await client
            .ScanAsync(_queue.Range.From, _queue.Range.To, cancellation: cancellation)
            .MinByAsync(found => found.Record.Revision, cancellationToken: cancellation)
            .ConfigureAwait(false);
        return first is null ? null : new ElectedLeader(first.Record.Text, first.Record.Revision);
    }

    /// <summary>Delivers the present leader, and the latest one after each change; null while there is none.</summary>
    /// <exception cref="LatticeException">The cluster rejects the client.</exception>
    public async IAsyncEnumerable<ElectedLeader?> ObserveAsync([EnumeratorCancellation] CancellationToken cancellation = default)
    {
        ElectedLeader? leader = await RetryAsync(() => GetLeaderAsync(cancellation), cancellation).ConfigureAwait(false);
        while (true)
        {
            yield return leader;
            leader = await RetryAsync(() => NextLeaderAsync(leader, cancellation), cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (LatticeException e) when (Failures.IsTransient(e))
            {
                await Task.Delay(Failures.Pause, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<ElectedLeader?> NextLeaderAsync(ElectedLeader? known, CancellationToken cancellation)
    {
        while (true)
        {
            WatchToken token = await client.GetWatchTokenAsync(_queue.Range, cancellation).ConfigureAwait(false);
            ElectedLeader? leader = await GetLeaderAsync(cancellation).ConfigureAwait(false);
            if (leader != known)
            {
                return leader;
            }

            await client
                .WatchAsync(_queue.Range, token, cancellation: cancellation)
                .FirstAsync(change => known is null || change.PreviousRevision == known.FencingToken, cancellation)
                .ConfigureAwait(false);
        }
    }
}
