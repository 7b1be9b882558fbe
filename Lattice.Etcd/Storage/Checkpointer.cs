using Lattice.Etcd.Mvcc;
using Lattice.Grains.Requests;

namespace Lattice.Etcd.Storage;

/// <summary>
/// Bounds the journal: writes an image of the key space, makes it the checkpoint, and deletes the older records. The sequencer commits one
/// step between two entries, and discards this object if one fails. An incomplete image is deleted after the next checkpoint.
/// </summary>
internal sealed class Checkpointer(Journal journal, LayerOptions options)
{
    public const int RecordsPerStep = 8;

    private (Checkpoint Checkpoint, IEnumerator<Operation> Records)? _writing;

    // Images and log before this checkpoint are deleted after the delay. Newer checkpoints do not postpone that.
    private (Checkpoint Checkpoint, long Since)? _deleting;

    /// <summary>Returns the next step; null if there is nothing to do.</summary>
    public (Head After, List<Operation> Operations)? Plan(Head head, Store store)
    {
        if (Delete(head) is { } deletion)
        {
            return deletion;
        }

        long stored = head.Checkpoint.ImageCost + head.LogCost - head.Checkpoint.LogCost;
        bool wasInterrupted = head.Images.End != head.Checkpoint.Image.End;
        if (_writing is null && (wasInterrupted || stored > (2 * store.Bytes) + options.CheckpointSlack))
        {
            var image = new Extent { First = head.Images.End, End = head.Images.End };
            IEnumerable<Operation> records = store
                .Capture()
                .Parts()
                .SelectMany(part => RecordChain.Images.Append(image, part.ToByteArray(), journal.PieceBytes));
            _writing = (
                new Checkpoint
                {
                    Image = image,
                    Log = head.Log,
                    LogCost = head.LogCost,
                },
                records.GetEnumerator()
            );
        }

        return _writing is { } writing ? Write(head, writing.Checkpoint, writing.Records) : null;
    }

    private (Head, List<Operation>) Write(Head head, Checkpoint checkpoint, IEnumerator<Operation> records)
    {
        Head after = head.Clone();
        var operations = new List<Operation>();
        while (operations.Count < Math.Min(RecordsPerStep, journal.RecordsPerCommand))
        {
            if (!records.MoveNext())
            {
                (after.Checkpoint, _writing) = (checkpoint, null);
                break;
            }

            operations.Add(records.Current);
        }

        checkpoint.ImageCost += RecordChain.CostOf(operations);
        after.Images.End = checkpoint.Image.End;
        return (after, operations);
    }

    private (Head, List<Operation>)? Delete(Head head)
    {
        Checkpoint until = _deleting?.Checkpoint ?? head.Checkpoint;
        if (head.Log.First == until.Log.End && head.Images.First == until.Image.First)
        {
            _deleting = null;
            return null;
        }

        _deleting ??= (until, options.Time.GetTimestamp());
        if (options.Time.GetElapsedTime(_deleting.Value.Since) < options.DeletionDelay)
        {
            return null;
        }

        Head after = head.Clone();
        var operations = new List<Operation>();
        Add(RecordChain.Log, after.Log, until.Log.End);
        Add(RecordChain.Images, after.Images, until.Image.First);
        return (after, operations);

        void Add(RecordChain chain, Extent extent, long end)
        {
            while (extent.First < end && operations.Count < journal.RecordsPerCommand)
            {
                operations.Add(Operation.Delete(chain.KeyOf(extent.First++)));
            }
        }
    }
}
