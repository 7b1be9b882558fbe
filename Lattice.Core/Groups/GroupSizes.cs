using System.Runtime.CompilerServices;
using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Core.Storage;

namespace Lattice.Core.Groups;

/// <summary>
/// Keeps <see cref="ReplicaCounters.StateBytes"/> and the size of the data directory current. A measurement reads the disk, so status,
/// metrics and loops use the latest one. Thread-safe.
/// </summary>
internal sealed class GroupSizes(NodeCore core, IStateEngine engine, Func<long> measureDirectory)
{
    // Only a compaction changes the size of a hibernating group, and a node may have a thousand of them.
    private const int RoundsOfHibernating = 8;

    // A large directory has thousands of files.
    private const int RoundsOfDirectory = 5;

    private readonly Lock _gate = new();
    private readonly ConditionalWeakTable<Replica, StoredSize> _latest = [];
    private long _directoryBytes = measureDirectory();
    private uint _round;

    /// <summary>Estimated size of the node's state.</summary>
    public long TotalBytes => core.Replicas.Sum(replica => replica.Counters.StateBytes);

    /// <summary>Size of all files of the node.</summary>
    public long DirectoryBytes => Volatile.Read(ref _directoryBytes);

    /// <summary>Measures the groups that are awake, and less often the others and the directory. Called by one thread.</summary>
    public void Refresh()
    {
        _round++;
        if (_round % RoundsOfDirectory == 0)
        {
            MeasureDirectory();
        }

        Measure(replica => replica.Watch is null || (replica.Group + _round) % RoundsOfHibernating == 0);
    }

    public void Measure(Replica replica) => Measure(other => other == replica);

    private void Measure(Func<Replica, bool> isDue)
    {
        lock (_gate)
        {
            Replica[] replicas = [.. core.Replicas];
            foreach (Replica replica in replicas.Where(isDue))
            {
                _latest.Remove(replica);
            }

            StoredSize[] measured = [.. replicas.Select(replica => _latest.GetValue(replica, SizeOf))];
            foreach ((Replica replica, long bytes) in replicas.Zip(StoredSize.WithBlobs(engine, measured)))
            {
                replica.Counters.StateBytes = bytes;
            }
        }
    }

    private void MeasureDirectory()
    {
        try
        {
            Volatile.Write(ref _directoryBytes, measureDirectory());
        }
        catch (IOException)
        {
            // The process may be short of file descriptors. A figure for the status must not stop the node, so the last one stays.
        }
    }

    private StoredSize SizeOf(Replica replica)
    {
        var size = StoredSize.Of(engine, replica.Group, replica.Loop.State.Keys.Epoch);

        // The system group has no share in the values of clients.
        return replica.Group == SystemCatalog.Group ? size with { RowBytes = 0 } : size;
    }
}
