using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Log;
using Lattice.Core.Replication;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Compacts the log on demand: makes the state durable, then drops all but the last entries of each group. Followers that need
/// earlier entries receive a snapshot. Blocks on the disk.
/// </summary>
internal sealed class LogCompaction(NodeCore core, BallastFile ballast, TimeProvider time)
{
    // A loop that takes longer is stuck, or its node is stopping.
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    // A group is idle if its last entry is not in the two newest segments.
    private const uint FilesOfTheBusy = 2;

    // A group is quiet if the log of another one is this many times larger.
    private const int QuietRatio = 16;

    private readonly Lock _gate = new();

    /// <param name="keep">Minimum number of entries to retain per group. An idle or quiet group retains none, because it would retain
    /// the segments of the busy groups.</param>
    /// <exception cref="DiskFullException">The state could not be made durable, and no segment could be removed without
    /// it.</exception>
    public CompactedLog Run(ulong keep)
    {
        lock (_gate)
        {
            long before = core.Log.FileBytes;
            int segments = core.Log.SegmentCount;
            HashSet<uint> quiet = QuietGroups();
            CompactedGroup[] groups = core.DiskFull ? MakeRoom(keep, quiet) : [];
            bool isRelieved = core.Log.SegmentCount < segments;
            try
            {
                core.Checkpoints.Flush();
                groups = Sum(groups, Drop(keep, quiet));
                core.Log.RemoveObsoleteSegments();
            }
            catch (DiskFullException) when (isRelieved)
            {
                // Some segments have been removed. The next checkpoint makes the state durable, in the freed space.
                return Result(before, segments, groups);
            }

            return Result(before, segments, groups);
        }
    }

    /// <summary>
    /// On a full volume: first drops the entries that need no flush of the state. The log itself then needs very little space,
    /// which the ballast file provides.
    /// </summary>
    private CompactedGroup[] MakeRoom(ulong keep, HashSet<uint> quiet)
    {
        ballast.Delete();
        CompactedGroup[] groups = Drop(keep, quiet);
        core.Log.RemoveObsoleteSegments();
        return groups;
    }

    /// <summary>
    /// Groups with few entries, which may be spread over all segments. The system group is usually one. It is never idle here, because it
    /// has just recorded this operation.
    /// </summary>
    private HashSet<uint> QuietGroups()
    {
        ReplicaStatus[] groups = [.. core.Replicas.Select(replica => replica.Status)];
        long largest = groups.Max(group => group.LogBytes);
        return [.. groups.Where(group => group.LogBytes * QuietRatio < largest).Select(group => group.Group)];
    }

    private CompactedLog Result(long bytes, int segments, CompactedGroup[] groups) =>
        new(Math.Max(0, bytes - core.Log.FileBytes), Math.Max(0, segments - core.Log.SegmentCount), groups);

    /// <summary>
    /// Drops durable entries in the groups' loops, and waits until the log has written this. Only then may segments be removed.
    /// </summary>
    private CompactedGroup[] Drop(ulong keep, HashSet<uint> quiet)
    {
        Replica[] replicas = [.. core.Replicas.OrderBy(r => r.Group)];
        var groups = new CompactedGroup[replicas.Length];
        using var done = new CountdownEvent(replicas.Length);
        for (int i = 0; i < replicas.Length; i++)
        {
            (int place, Replica replica) = (i, replicas[i]);
            groups[i] = new CompactedGroup(replica.Group, 0, 0);
            replica.Do(
                r =>
                {
                    groups[place] = Drop(r, replica.DurableIndex, quiet.Contains(replica.Group) ? 0 : keep);
                    Signal(done);
                },
                ifRetired: () => Signal(done)
            );
        }

        done.Wait(LongestWait);
        long written = core.Log.AppendedSequence;
        long began = time.GetTimestamp();
        while (core.Log.SyncedSequence < written && time.GetElapsedTime(began) < LongestWait && core.Log.Failure is null)
        {
            Thread.Sleep(Pause);
        }

        return groups;
    }

    private CompactedGroup Drop(ReplicaLoop replica, ulong durable, ulong keep)
    {
        GroupLog log = replica.Log;
        ulong first = log.FirstIndex;
        bool isIdle = log.LastSegment is { } segment && segment + FilesOfTheBusy <= core.Log.NewestSegment;
        ulong upTo = Math.Min(durable, isIdle ? log.LastIndex : log.LastIndex - Math.Min(keep, log.LastIndex));
        replica.Compact(core.Hold.Limit(replica.Group, upTo));
        return new CompactedGroup(replica.Group, log.FirstIndex - first, (ulong)log.Count);
    }

    private static CompactedGroup[] Sum(CompactedGroup[] earlier, CompactedGroup[] latest) =>
        [.. latest.Select(group => group with { Dropped = group.Dropped + earlier.FirstOrDefault(e => e.Group == group.Group).Dropped })];

    private static void Signal(CountdownEvent done)
    {
        try
        {
            done.Signal();
        }
        catch (ObjectDisposedException)
        {
            // The caller no longer waits. The entries are dropped anyway.
            return;
        }
    }
}

/// <summary>Result of a compaction.</summary>
/// <param name="FreedBytes">Freed disk space in bytes.</param>
/// <param name="RemovedSegments">Number of removed segments.</param>
public sealed record CompactedLog(long FreedBytes, int RemovedSegments, IReadOnlyList<CompactedGroup> Groups);

/// <summary>Result of a compaction for one group.</summary>
/// <param name="Dropped">Number of dropped entries.</param>
/// <param name="Kept">Number of retained entries.</param>
public readonly record struct CompactedGroup(uint Group, ulong Dropped, ulong Kept);
