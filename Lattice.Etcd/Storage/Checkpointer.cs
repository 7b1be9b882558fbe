using Lattice.Etcd.Mvcc;
using Lattice.Grains.Requests;

namespace Lattice.Etcd.Storage;

/// <summary>
/// Bounds the journal: writes an image of the key space, makes it the checkpoint, and deletes the older records. The sequencer commits one
/// step between two entries, and discards this object if one fails. An incomplete image is deleted after the next checkpoint.
/// </summary>
internal sealed class Checkpointer(Journal journal, LayerOptions options)
{
    private const int RecordsPerStep = 8;
    private const int PartBytes = 256 << 10;
    private const int LeasesPerPart = 4096;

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
            IEnumerable<Operation> records = PartsOf(store.Capture())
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

    private static IEnumerable<ImagePart> PartsOf(StoreImage image)
    {
        var empty = new ImagePart
        {
            Revision = image.State.Revision,
            Compacted = image.State.Compacted,
            Alarm = image.State.Alarm,
            Digest = image.Digest,
        };
        foreach (Lease[] leases in image.Leases.Chunk(LeasesPerPart))
        {
            yield return new ImagePart(empty) { Leases = { leases } };
        }

        (ImagePart part, int bytes) = (empty.Clone(), 0);
        foreach (KeyValue version in image.Versions)
        {
            part.Versions.Add(version);
            bytes += VersionIndex.SizeOf(version);
            if (bytes >= PartBytes)
            {
                yield return part;
                (part, bytes) = (empty.Clone(), 0);
            }
        }

        yield return part;

        // After the parts are encoded, and before the image replaces the records from which all nodes can load the right keys.
        image.Checked();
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
