using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Replication;

namespace Lattice.Core.Sharding;

/// <summary>A group that this node leads, for tasks that take longer than a turn of its loop.</summary>
/// <param name="replica">The node's replica of the group.</param>
/// <param name="initial">The group's slot table until it has one.</param>
/// <param name="nextTick">Completes with the next tick of the node.</param>
/// <param name="pace">Limits the rate of pages.</param>
internal sealed class LocalGroup(Replica replica, SlotTable initial, Func<Task> nextTick, CopyPace pace)
{
    /// <summary>The group's slot table.</summary>
    public SlotTableClient Table => field ??= new SlotTableClient(initial, WriteAsync, nextTick);

    public Task NextTickAsync() => nextTick();

    public CopyPace Pace => pace;

    /// <summary>Runs an action in the group's loop, even if the node no longer leads the group.</summary>
    public void Do(Action<ReplicaLoop> action) => replica.Do(action);

    /// <summary>Runs an action in the group's loop.</summary>
    /// <exception cref="LeadershipLostException">The node no longer leads the group.</exception>
    public Task<T> RunAsync<T>(Func<ReplicaLoop, T> action) => RunAsync(replica, action);

    /// <inheritdoc cref="RunAsync{T}(Func{ReplicaLoop, T})"/>
    public static Task<T> RunAsync<T>(Replica replica, Func<ReplicaLoop, T> action)
    {
        var done = new TaskCompletionSource<T>();
        replica.Do(
            loop =>
            {
                if (loop.Raft.Role == RaftRole.Leader)
                {
                    done.SetResult(action(loop));
                }
                else
                {
                    done.SetException(new LeadershipLostException());
                }
            },
            ifRetired: () => done.SetException(new LeadershipLostException())
        );
        return done.Task;
    }

    private async Task<Outcome> WriteAsync(ReadOnlyMemory<byte> batch)
    {
        var done = new TaskCompletionSource<Outcome>();
        replica.Write(batch, done.SetResult);
        Outcome outcome = await done.Task.ConfigureAwait(false);
        return outcome.Kind is OutcomeKind.NotLeader or OutcomeKind.ShuttingDown ? throw new LeadershipLostException() : outcome;
    }
}
