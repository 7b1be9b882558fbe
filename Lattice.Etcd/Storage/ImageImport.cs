using Lattice.Etcd.Mvcc;
using Lattice.Grains.Requests;

namespace Lattice.Etcd.Storage;

/// <summary>
/// Receives the image of another key space, and writes it to the journal like a checkpoint's. No node reads it before the last piece makes
/// it the checkpoint. The next checkpoint deletes the records of an import that was not completed.
/// </summary>
internal sealed class ImageImport(ulong id, long firstRecord, Journal journal, LayerOptions options)
{
    // etcd recommends requests of at most 10 MiB.
    private const int MaxPartBytes = 32 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Checkpoint _checkpoint = new()
    {
        Image = new Extent { First = firstRecord, End = firstRecord },
    };
    private readonly Store _store = new();
    private readonly List<byte> _part = [];
    private long _touchedAt = options.Time.GetTimestamp();

    public ulong Id => id;

    /// <summary>Number of the piece that is expected.</summary>
    public long Next { get; private set; }

    public bool IsAbandoned => options.Time.GetElapsedTime(_touchedAt) > Patience;

    /// <summary>Returns the steps that store a piece. Each continues the head of the one before.</summary>
    /// <param name="present">The key space that is replaced.</param>
    /// <exception cref="Grpc.Core.RpcException">The import is rejected.</exception>
    public IEnumerable<(Head After, Operation[] Records)> Add(ImportPiece piece, Head head, Store present)
    {
        (Next, _touchedAt) = (Next + 1, options.Time.GetTimestamp());
        if (present.Index.Keys > 0)
        {
            throw Errors.Rejected(
                $"an import needs an empty key space, and this one has {present.Index.Keys} keys. Stop its clients, and delete the keys "
                    + "with: etcdctl del '' --from-key"
            );
        }

        _part.AddRange(piece.Data.Span);
        if (_part.Count > MaxPartBytes)
        {
            throw Errors.Rejected($"a value of the snapshot has more than {MaxPartBytes >> 20} MiB");
        }

        if (!piece.EndsPart)
        {
            yield break;
        }

        ImagePart part = ImagePart.Parser.ParseFrom([.. _part]);
        _part.Clear();
        if (piece.EndsImage && present.Latest.Users != Users.None)
        {
            part.Auth = Succeed(present.Latest.Users.State, part.Auth);
        }

        Load(part, piece.EndsImage);
        IEnumerable<Operation> records = RecordChain.Images.Append(_checkpoint.Image, part.ToByteArray(), journal.PieceBytes);
        foreach (Operation[] step in records.Chunk(Math.Min(Checkpointer.RecordsPerStep, journal.RecordsPerCommand)))
        {
            _checkpoint.ImageCost += RecordChain.CostOf(step);
            head = head.Clone();
            head.Images.End += step.Length;
            yield return (head, step);
        }

        if (piece.EndsImage)
        {
            yield return Switch(head.Clone());
        }
    }

    /// <summary>The users of the image replace the present ones. These stay if it has none.</summary>
    private AuthState Succeed(AuthState present, AuthState? ofLastPart)
    {
        if (ofLastPart is null && _store.Latest.Users == Users.None)
        {
            return present;
        }

        AuthState imported = ofLastPart ?? _store.Latest.Users.State.Clone();
        Logins.NoteChange(present, imported);
        return imported;
    }

    private void Load(ImagePart part, bool isLast)
    {
        _store.Load(part);
        if (_store.Bytes > options.QuotaBytes)
        {
            throw Errors.Rejected(
                $"the snapshot needs more than the {options.QuotaBytes >> 20} MiB of [etcd] quota_mb. Raise that on all nodes, or compact "
                    + "etcd's history before the snapshot"
            );
        }

        if (isLast && part.Digest != _store.Index.Digest)
        {
            throw Errors.Rejected("the keys that have arrived do not have the digest of the snapshot. Repeat the import");
        }
    }

    /// <summary>The entry does not continue the log's chain of hashes, so all nodes load the new checkpoint.</summary>
    private (Head, Operation[]) Switch(Head after)
    {
        after.Log.Hash = ~after.Log.Hash;
        Operation[] records = [.. RecordChain.Log.Append(after.Log, new Entry { Epoch = after.Epoch }.ToByteArray(), journal.PieceBytes)];
        (_checkpoint.Log, _checkpoint.LogCost) = (after.Log.Clone(), after.LogCost);
        (after.Checkpoint, after.Import) = (_checkpoint, id);
        return (after, records);
    }
}
