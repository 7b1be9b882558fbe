using Lattice.Core.Consensus;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Core.Sharding;

/// <summary>
/// Finishes transactions whose coordinator is gone, and deletes the records of ended leases. The node that leads a group does this for it.
/// An attempt that fails is repeated, since its work is still in the state.
/// </summary>
internal sealed class TransactionCleanup(Func<ITransactionGroups> groups, INodeScheduler scheduler, TickSignal ticks)
{
    // A coordinator that works finishes its transaction earlier.
    private const int TicksUntilRecovery = 10;

    private const int TicksAfterFailure = 100;
    private const int Concurrency = 256;

    // After this many failures, the next tick begins again.
    private const int MaxFailedLeases = 100_000;

    private readonly Dictionary<(uint Group, bool IsForLeases), Task> _running = [];

    /// <summary>Whether a task of this node is running, which needs ticks.</summary>
    public bool IsActive => _running.Count > 0;

    /// <summary>Called with every tick of the node.</summary>
    public void Tick(Replica[] replicas)
    {
        foreach (((uint, bool) key, Task task) in _running.Where(running => running.Value.IsCompleted).ToList())
        {
            _running.Remove(key);
            if (task.Exception?.InnerException is { } failure and not LeadershipLostException)
            {
                scheduler.CleanupFailed(failure);
                _running[key] = ticks.WaitAsync(TicksAfterFailure);
            }
        }

        foreach (Replica replica in replicas)
        {
            if (replica.Watch is not null || replica.Status is not { Role: RaftRole.Leader, Serves: true })
            {
                continue;
            }

            SystemRecordIndex records = replica.Loop.State.SystemRecords;
            if (records.HasTransactions && !_running.ContainsKey((replica.Group, false)))
            {
                _running[(replica.Group, false)] = RecoverAsync(replica);
            }

            if (records.HasEndedLeases && !_running.ContainsKey((replica.Group, true)))
            {
                _running[(replica.Group, true)] = ReleaseAsync(replica);
            }
        }
    }

    private static Task<T> ReadAsync<T>(Replica replica, Func<StateMachine, T> read) =>
        LocalGroup.RunAsync(replica, loop => read(loop.State));

    private static async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> attempt)
    {
        foreach (T[] chunk in items.Chunk(Concurrency))
        {
            try
            {
                await Task.WhenAll(chunk.Select(attempt)).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                // A group is unavailable, or a key is locked. The other items may not need them.
            }
        }
    }

    private async Task RecoverAsync(Replica replica)
    {
        var before = await ReadAsync(replica, static state => state.SystemRecords.Transactions(state.Slots)).ConfigureAwait(false);
        await ticks.WaitAsync(TicksUntilRecovery).ConfigureAwait(false);
        var now = await ReadAsync(replica, static state => state.SystemRecords.Transactions(state.Slots)).ConfigureAwait(false);
        await ForEachAsync(now.Keys.Where(before.ContainsKey), id =>
                new TransactionRecords(groups()).RecoverAsync(id, now[id].Take(TransactionStep.MaxKeys))
            )
            .ConfigureAwait(false);
    }

    /// <summary>Each round takes the leases that ended last, so that a new end does not wait behind a backlog.</summary>
    private async Task ReleaseAsync(Replica replica)
    {
        var failed = new HashSet<ulong>();
        while (await ReadAsync(replica, Next).ConfigureAwait(false) is [_, ..] leases)
        {
            bool[] released = await Task.WhenAll(leases.Select(lease => TryReleaseAsync(replica, lease))).ConfigureAwait(false);
            failed.UnionWith(leases.Where((_, i) => !released[i]));
        }

        ulong[] Next(StateMachine state) =>
            failed.Count >= MaxFailedLeases ? [] : [.. state.SystemRecords.EndedLeases(state.Slots).Except(failed).Take(Concurrency)];
    }

    private async Task<bool> TryReleaseAsync(Replica replica, ulong lease)
    {
        Command release = await ReadAsync(replica, state =>
                LeaseCommands.Release(state.SystemRecords.AttachmentsOfEnded(lease, state.Slots))
            )
            .ConfigureAwait(false);
        try
        {
            return release.Keys.Any()
                && await TransactionCoordinator.ExecuteAsync(groups(), release).ConfigureAwait(false) is { Status: CommandStatus.Done };
        }
        catch (TimeoutException)
        {
            // A group is unavailable, or a key is locked. The other leases may not need them.
            return false;
        }
    }
}
