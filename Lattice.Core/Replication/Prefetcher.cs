using Lattice.Core.Divergences;
using Lattice.Core.Storage;

namespace Lattice.Core.Replication;

/// <summary>
/// Reads the records of an input on many threads before the loop needs them, which then finds them in the engine's cache. The rows are
/// discarded, so no result depends on this. While the records are in memory anyway, it does nothing. Thread-safe.
/// </summary>
/// <param name="engine">The state of the node.</param>
/// <param name="runReads">Runs an action on one of the node's reading threads.</param>
internal sealed class Prefetcher(BufferedStateEngine engine, Action<Action> runReads)
{
    /// <summary>Reads that a node has its disk work on at a time.</summary>
    public const int Readers = 32;

    // More rows would push each other out of the cache.
    private const int MaxPendingKeys = 4 * InputKeys.MaxKeys;

    private int _pendingKeys;

    /// <param name="input">A write, a query, or entries from the leader.</param>
    /// <param name="group">Keys of the group's rows.</param>
    /// <param name="completed">Called on another thread when all records are read.</param>
    /// <returns>Null: nothing is read.</returns>
    public Prefetch? Begin(ReplicaInput input, StateKeys group, Action completed)
    {
        if (!engine.Reads.WaitsForDisk || Volatile.Read(ref _pendingKeys) >= MaxPendingKeys || InputKeys.Of(input) is not [_, ..] keys)
        {
            return null;
        }

        bool needsValues = input.Kind is ReplicaInputKind.Query or ReplicaInputKind.LocalQuery;
        return Begin(keys, group.Start(RowKind.Record), needsValues, completed);
    }

    private Prefetch Begin(List<ReadOnlyMemory<byte>> keys, byte[] prefix, bool needsValues, Action completed)
    {
        var prefetch = new Prefetch(keys.Count, completed);
        Interlocked.Add(ref _pendingKeys, keys.Count);
        foreach (ReadOnlyMemory<byte>[] share in keys.Chunk((keys.Count + Readers - 1) / Readers))
        {
            runReads(() =>
            {
                Array.ForEach(share, key => Read([.. prefix, .. key.Span], needsValues));
                Interlocked.Add(ref _pendingKeys, -share.Length);
                prefetch.Count(share.Length);
            });
        }

        return prefetch;
    }

    private void Read(byte[] row, bool needsValue)
    {
        try
        {
            _ = needsValue ? RecordRows.Get(engine, row) : engine.Get(row);
        }
        catch (StateDivergenceException)
        {
            // The loop reads the same row, and reports the damage with its circumstances.
        }
    }
}

/// <summary>The reads for one input. Thread-safe.</summary>
internal sealed class Prefetch(int keys, Action completed)
{
    private int _unread = keys;

    public bool IsDone => Volatile.Read(ref _unread) == 0;

    public void Count(int read)
    {
        if (Interlocked.Add(ref _unread, -read) == 0)
        {
            completed();
        }
    }
}
