using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Storage;

namespace Lattice.Core.Groups;

/// <summary>
/// Makes the state of all groups durable, and drops the log that it replaces. Blocks on the disk, so no replica's thread may call
/// it.
/// </summary>
internal sealed class StateCheckpoints(NodeCore core, NodeCoreOptions options, BufferedStateEngine engine)
{
    // The log may grow to so many times its usual length for members that are catching up.
    private const int SegmentsForMembers = 4;

    private volatile bool _diskFull;

    /// <summary>Whether the state's volume was full when it was last written. The node takes no writes until there is free space.</summary>
    public bool DiskFull
    {
        get => _diskFull;
        set => _diskFull = value;
    }

    /// <summary>Makes the state durable and drops the log that it replaces.</summary>
    public void Run()
    {
        List<(Replica Replica, ReplicaStatus Status)> durable = Flush();
        HashSet<uint> pinning = core.Log.GroupsPinningMoreThan(options.MaxSegments);
        bool keepForMembers = !core.DiskFull && core.Log.SegmentCount <= SegmentsForMembers * options.MaxSegments;
        foreach ((Replica replica, ReplicaStatus status) in durable)
        {
            ulong keep = pinning.Contains(replica.Group) ? 0 : (ulong)options.SnapshotInterval;
            ulong upTo = Math.Min(status.Applied.Index, status.LastIndex > keep ? status.LastIndex - keep : 0);
            upTo = core.Hold.Limit(replica.Group, upTo);
            if (upTo >= status.FirstIndex)
            {
                replica.Do(r => r.Compact(keepForMembers ? r.CompactionLimit(upTo) : upTo));
            }
        }

        core.Log.RemoveObsoleteSegments();
    }

    /// <summary>Makes the state durable.</summary>
    /// <returns>The replicas with a status from before: what they had applied then is durable now.</returns>
    public List<(Replica Replica, ReplicaStatus Status)> Flush()
    {
        var reached = new List<(Replica Replica, ReplicaStatus Status)>();
        foreach (Replica replica in core.Replicas)
        {
            reached.Add((replica, replica.Status));
        }

        engine.Flush();
        foreach ((Replica replica, ReplicaStatus status) in reached)
        {
            replica.DurableIndex = status.Applied.Index;
        }

        // There is free space. Entries that could not be applied for lack of it are tried again, and report if there still is none.
        _diskFull = false;
        return reached;
    }

    /// <summary>Writes sealed memtables to the engine.</summary>
    /// <returns>False: the volume is full, so this has to be tried again.</returns>
    public bool FlushMemTables()
    {
        try
        {
            engine.FlushMemTables();
            _diskFull = false;
            return true;
        }
        catch (DiskFullException)
        {
            _diskFull = true;
            return false;
        }
    }
}
