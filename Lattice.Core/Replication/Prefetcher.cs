using Lattice.Core.Divergences;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Replication;

/// <summary>
/// Reads the rows that an input needs on other threads, and passes them to the group's loop (<see cref="PrefetchedRows"/>). While the rows
/// are in memory anyway, it does nothing. Thread-safe.
/// </summary>
/// <param name="engine">The state of the node.</param>
/// <param name="runReads">Runs an action on one of the node's reading threads.</param>
internal sealed class Prefetcher(BufferedStateEngine engine, Action<Action> runReads)
{
    /// <summary>Reads that a node has its disk work on at a time.</summary>
    public const int Readers = 32;

    // To wake a thread costs more than to read several rows from memory.
    private const int SmallestShare = 8;

    private const int MaxPendingKeys = 4 * InputKeys.MaxKeys;

    private int _pendingKeys;

    private readonly record struct WantedRow(byte[] Place, bool NeedsValue, PrefetchedRow Result);

    /// <param name="input">A write, a query, or entries from the leader.</param>
    /// <param name="state">State of the group, whose loop calls this.</param>
    /// <param name="completed">Called on another thread when all rows are read.</param>
    /// <returns>Null: nothing is read.</returns>
    public Prefetch? Begin(ReplicaInput input, StateMachine state, Action completed)
    {
        if (!engine.WaitsForDisk || Volatile.Read(ref _pendingKeys) >= MaxPendingKeys || Announce(input, state) is not [_, ..] rows)
        {
            return null;
        }

        var prefetch = new Prefetch(rows.Count, completed);
        Interlocked.Add(ref _pendingKeys, rows.Count);
        foreach (WantedRow[] share in rows.Chunk(Math.Max(SmallestShare, (rows.Count + Readers - 1) / Readers)))
        {
            runReads(() =>
            {
                Read(share);
                Interlocked.Add(ref _pendingKeys, -share.Length);
                prefetch.Count(share.Length);
            });
        }

        return prefetch;
    }

    private static bool HasHead(StateMachine state, ReadOnlySpan<byte> key)
    {
        try
        {
            return state.Records.Heads?.Find(key) is { Exists: true };
        }
        catch (StateDivergenceException)
        {
            // The input is in no queue now, and would get no answer. Its execution reports the damage.
            return false;
        }
    }

    private List<WantedRow> Announce(ReplicaInput input, StateMachine state)
    {
        var rows = new List<WantedRow>();
        foreach ((ReadOnlyMemory<byte> key, bool isRead) in InputKeys.Of(input))
        {
            // Watchers get the value that a write replaces.
            bool needsValue = isRead || state.SystemRecords.History.Topics.Covers(key.Span);
            if (!needsValue && HasHead(state, key.Span))
            {
                engine.Reads.CountHit();
            }
            else if (state.Records.Prefetched.Announce(key.Span) is { } result)
            {
                rows.Add(new WantedRow(state.Keys.Record(key.Span).ToArray(), needsValue, result));
            }
        }

        return rows;
    }

    private void Read(WantedRow[] share)
    {
        try
        {
            byte[]?[] rows = engine.GetMany(Array.ConvertAll(share, wanted => wanted.Place));
            foreach ((WantedRow wanted, byte[]? row) in share.Zip(rows))
            {
                wanted.Result.Set(row);
                if (wanted.NeedsValue && row is not null)
                {
                    // A large value is stored apart. The loop finds it in the system's cache.
                    RecordRows.Whole(engine, wanted.Place, row);
                }
            }
        }
        catch (StateDivergenceException)
        {
            // The loop reads the same rows, and reports the damage with its circumstances.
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
