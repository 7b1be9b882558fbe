using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Node.Hosting;
using Lattice.Node.Status;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Archiving;

/// <summary>Passes an operator's request for a snapshot to this node's archiver, and its progress back. Thread-safe.</summary>
internal sealed class SnapshotRequests(NodeInfo node, ArchivedCluster cluster, ArchiveState state)
{
    private readonly Lock _gate = new();
    private Guid _id;
    private (ulong TakenMs, long Bytes)? _stored;
    private long _uploadedBytes;

    /// <summary>The request that waits for a snapshot; null if none does.</summary>
    public Guid? Waiting
    {
        get
        {
            lock (_gate)
            {
                return _id != Guid.Empty && _stored is null ? _id : null;
            }
        }
    }

    /// <inheritdoc cref="IReplicaCalls.ArchiveSnapshot"/>
    public NodeTask? Request(Guid id)
    {
        if (node.Archive is null || !cluster.IsArchiver)
        {
            return null;
        }

        lock (_gate)
        {
            if (id != _id)
            {
                (_id, _stored) = (id, null);
            }

            var facts = new Dictionary<string, string>(StringComparer.Ordinal);
            if (_stored is not var (takenMs, bytes) || state.NewestMs < takenMs)
            {
                return new NodeTask(IsDone: false, state.Failure, Interlocked.Read(ref _uploadedBytes), facts);
            }

            facts["takenAt"] = Moment.Text(takenMs);
            facts["bytes"] = bytes.ToString(CultureInfo.InvariantCulture);
            return new NodeTask(IsDone: true, Failure: null, bytes, facts);
        }
    }

    public void ReportUploaded(long bytes) => Interlocked.Exchange(ref _uploadedBytes, bytes);

    /// <param name="id">The value of <see cref="Waiting"/> before the snapshot was taken.</param>
    public void Complete(Guid? id, ulong takenMs, long bytes)
    {
        lock (_gate)
        {
            _stored = id == _id ? (takenMs, bytes) : _stored;
        }
    }
}
