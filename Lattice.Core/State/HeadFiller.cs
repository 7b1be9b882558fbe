using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Offers the rows of a snapshot to the <see cref="HeadTable"/>. The group's loop inserts them, because the reader has a low priority and
/// must not hold the table's locks. Used by one thread.
/// </summary>
internal sealed class HeadFiller(HeadTable table, uint scope, long generation, Action<Action> runInLoop)
{
    private const int BatchSize = 1024;

    // If the loop is this far behind, rows are left for the next round.
    private const int MaxWaitingBatches = 32;

    private List<RecordHead> _batch = [];
    private int _waitingBatches;

    /// <param name="key">Key of a record.</param>
    /// <param name="row">Its whole row, which matches its hash.</param>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row)
    {
        if (!GroupHeads.Covers(key) || Volatile.Read(ref _waitingBatches) == MaxWaitingBatches)
        {
            return;
        }

        _batch.Add(new RecordHead(table.KeyOf(scope, key), row, row.Length - StateRecord.HeaderSize));
        if (_batch.Count == BatchSize)
        {
            Flush();
        }
    }

    public void Flush()
    {
        if (_batch is not [_, ..] heads)
        {
            return;
        }

        _batch = new List<RecordHead>(heads.Count);
        Interlocked.Increment(ref _waitingBatches);
        runInLoop(() =>
        {
            heads.ForEach(head => table.ShardOf(head.Key).Offer(head, generation));
            Interlocked.Decrement(ref _waitingBatches);
        });
    }
}
