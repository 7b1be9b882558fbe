using Lattice.Core.Replication;
using Lattice.Core.Storage;

namespace Lattice.Core.Groups;

/// <summary>
/// Keeps <see cref="ReplicaCounters.StateBytes"/> current. A measurement reads the disk, so status, metrics and loops use the latest one.
/// Thread-safe.
/// </summary>
internal sealed class GroupSizes(NodeCore core, IStateEngine engine)
{
    // Only a compaction changes the size of a hibernating group, and a node may have a thousand of them.
    private const int RoundsOfHibernating = 8;

    private readonly Lock _gate = new();
    private uint _round;

    /// <summary>Estimated size of the node's state.</summary>
    public long TotalBytes => core.Replicas.Sum(replica => replica.Counters.StateBytes);

    /// <summary>Measures the groups that are awake, and some of the others. Called by one thread, at intervals.</summary>
    public void Refresh()
    {
        _round++;
        foreach (Replica replica in core.Replicas.Where(r => r.Watch is null || (r.Group + _round) % RoundsOfHibernating == 0))
        {
            Measure(replica);
        }
    }

    public void Measure(Replica replica)
    {
        lock (_gate)
        {
            replica.Counters.StateBytes = engine.ApproximateSize(replica.Group, replica.Loop.State.Keys.Epoch);
        }
    }
}
