using Lattice.Core.Consensus;
using Lattice.Core.Divergences;
using Lattice.Core.Replication;
using Lattice.Core.Threading;

namespace Lattice.Core.Groups;

/// <summary>Calls into the loops of a node's replicas from other threads.</summary>
internal static class LoopCalls
{
    /// <summary>Calls a function in the group's loop.</summary>
    /// <param name="core">The node.</param>
    /// <param name="group">The group.</param>
    /// <param name="call">Runs in the loop.</param>
    /// <param name="absent">The result when the node has no such group.</param>
    /// <param name="interrupted">The result when the call shows that the replica is wrong; by default <paramref name="absent"/>.</param>
    public static Task<T> CallAsync<T>(this NodeCore core, uint group, Func<ReplicaLoop, T> call, T absent, T? interrupted = default)
    {
        if (core.Find(group) is not { } replica)
        {
            return Task.FromResult(absent);
        }

        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Do(
            r =>
            {
                try
                {
                    answer.SetResult(call(r));
                }
                catch (Exception e) when (e is not StateDivergenceException and not InvariantViolationException)
                {
                    answer.SetException(e);
                }
                catch (Exception)
                {
                    // The caller gets an answer, and the replica fences itself.
                    answer.SetResult(interrupted ?? absent);
                    throw;
                }
            },
            ifRetired: () => answer.SetResult(absent)
        );
        return answer.Task;
    }

    /// <summary>Runs a command in the loops of all groups.</summary>
    public static void DoInAll(this NodeCore core, Action<ReplicaLoop> command)
    {
        using WakeBatch wakes = WakeBatch.Begin();
        foreach (Replica replica in core.Replicas)
        {
            replica.Do(command);
        }
    }
}
