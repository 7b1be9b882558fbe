using Lattice.Core.Catalog;
using Lattice.Core.Divergences;

namespace Lattice.Core.Replication;

/// <summary>Runs the steps of a replica's snapshot streams on other threads, and returns their results to its loop.</summary>
internal sealed class CopyWork(Replica replica, IReplicaContext context)
{
    /// <summary>Takes a place of the node's <see cref="CopyLimit"/>, unless the group is small or the system group.</summary>
    public bool TryBeginStream(int to, long smallBytes) =>
        replica.Group == SystemCatalog.Group || replica.Counters.StateBytes <= smallBytes || context.Copies.TryBegin(to, replica.Group);

    public void EndStream(int to) => context.Copies.End(to, replica.Group);

    /// <param name="step">Runs outside the loop.</param>
    /// <param name="completed">Runs in the loop afterwards, unless the replica has stopped.</param>
    public void Run<T>(Func<T> step, Action<T> completed) =>
        context.RunCopyStep(() =>
        {
            try
            {
                T result = step();
                replica.Do(loop =>
                {
                    if (!loop.IsFenced && !loop.IsClosed)
                    {
                        completed(result);
                    }
                });
            }
            catch (StateDivergenceException e)
            {
                // The exception makes the replica fence itself in its loop.
                replica.Do(_ => throw new StateDivergenceException(e.Divergence));
            }
        });
}
