using System.Collections.Concurrent;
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
    // For members that are catching up, the log may grow to so many times the length that it may have for absent ones.
    private const int FactorForActiveMembers = 4;

    private readonly ConcurrentQueue<Action> _afterFlush = new();
    private volatile bool _diskFull;

    /// <summary>Whether the state's volume was full when it was last written. The node takes no writes until there is free space.</summary>
    public bool DiskFull
    {
        get => _diskFull;
        set => _diskFull = value;
    }

    /// <summary>Whether the log is larger than the space that is left for records.</summary>
    public bool IsSpaceScarce => core.DiskFull || core.Log.FileBytes > core.Space.Latest.FreeBytes - core.Space.Latest.ReserveBytes;

    /// <summary>Makes the state durable and drops the log that it replaces.</summary>
    public void Run()
    {
        Flush();
        TrimLog();
    }

    /// <summary>Drops the entries that the durable state replaces, unless a member or the archive lacks them.</summary>
    public void TrimLog()
    {
        HashSet<uint> pinning = core.Log.GroupsPinningMoreThan(options.MaxSegments);
        LogRoom room = RoomForMembers();

        // Without space nothing is held for the archive, which then depends on the usual entries to avoid a gap.
        bool keepsNone = IsSpaceScarce && options.MaxHeldLogBytes == 0;
        foreach (Replica replica in core.Replicas)
        {
            ReplicaStatus status = replica.Status;
            ulong keep = keepsNone || pinning.Contains(replica.Group) ? 0 : (ulong)options.SnapshotInterval;
            ulong upTo = Math.Min(replica.DurableIndex, status.LastIndex > keep ? status.LastIndex - keep : 0);
            upTo = core.Hold.Limit(replica.Group, upTo);
            if (upTo >= status.FirstIndex)
            {
                replica.Do(r => r.Compact(upTo, room));
            }
        }

        core.Log.RemoveObsoleteSegments();
    }

    /// <summary>Makes the state durable, and advances each <see cref="Replica.DurableIndex"/>.</summary>
    public void Flush()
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
    }

    /// <summary>Has an action called when the next <see cref="FlushMemTables"/> ends. Any thread.</summary>
    public void AfterNextFlush(Action flushed) => _afterFlush.Enqueue(flushed);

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
        finally
        {
            for (int left = _afterFlush.Count; left > 0 && _afterFlush.TryDequeue(out Action? flushed); left--)
            {
                flushed();
            }
        }
    }

    /// <summary>The log may outgrow its usual length by the size of the state, as long as disk and memory allow it.</summary>
    private LogRoom RoomForMembers()
    {
        VolumeSpace space = core.Space.Latest;
        long usualBytes = options.MaxSegments * options.Log.SegmentBytes;
        long bytes = core.Log.FileBytes;
        if (core.DiskFull || bytes - usualBytes > space.FreeBytes - space.ReserveBytes)
        {
            return LogRoom.None;
        }

        double extraEntries = core.Replicas.Sum(replica => Math.Max(0L, replica.Loop.Log.Count - options.SnapshotInterval));
        double used = Math.Max((double)bytes / (usualBytes + core.Sizes.TotalBytes), extraEntries / options.MaxHeldEntries);
        return used switch
        {
            <= 1 => LogRoom.AllMembers,
            <= FactorForActiveMembers => LogRoom.ActiveMembers,
            _ => LogRoom.None,
        };
    }
}
