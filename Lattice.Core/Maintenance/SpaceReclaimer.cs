using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Storage;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Compacts the rows of groups that have lost slots or many records, were replaced by a snapshot, or have moved away. Without further
/// writes, the engine would keep deleted rows on disk, and count them in the group's size.
/// </summary>
internal sealed class SpaceReclaimer(NodeCore core, IStateEngine engine, ScrubThread scrub, UnfreedBytesFile unfreedFile)
{
    // Deletions are worth a compaction from this size and this share of their group on.
    private const long FewestRemovedBytes = 16 << 20;
    private const double SmallestRemovedShare = 0.25;

    // With more deletions than this between two runs, the compaction waits for the rest of them.
    private const long OngoingRemovalBytes = 1 << 20;

    // Small, since values in blob files do not count here.
    private const long FewestReplacedBytes = 16 << 10;

    private readonly ConditionalWeakTable<Replica, Garbage> _garbage = [];

    // Number of slots whose records may be on disk, by group.
    private readonly ConcurrentDictionary<uint, int> _onDisk = new();
    private volatile int[] _slots = [];
    private bool _hasResumed;

    /// <summary>Whether the group's size includes records of slots that have moved away. Thread-safe.</summary>
    public bool IsShrinking(uint group) =>
        IsDeleting(group) || (_slots is var slots && group < slots.Length && slots[group] < _onDisk.GetValueOrDefault(group));

    /// <summary>Looks for such groups. Called after each change of the catalog or the replicas; calls never overlap.</summary>
    public void Observe()
    {
        SystemCatalog catalog = core.Catalog;
        int[] slots = catalog.CountSlots();
        foreach (GroupRecord group in catalog.Groups)
        {
            slots[group.Id] = core.Find(group.Id) is null ? 0 : slots[group.Id];
            _onDisk.AddOrUpdate(group.Id, static (_, now) => now, static (_, before, now) => Math.Max(before, now), slots[group.Id]);
        }

        _slots = slots;
    }

    /// <summary>Compacts the groups whose records are deleted. Blocks on the disk.</summary>
    /// <returns>False: it has to be called again.</returns>
    public bool Run(CancellationToken cancellation)
    {
        ResumeOnce();
        RememberUnfreed();
        int[] slots = _slots;
        bool isDone = true;
        foreach ((uint group, int onDisk) in _onDisk.Where(pair => pair.Key < slots.Length && slots[pair.Key] < pair.Value))
        {
            isDone &=
                !cancellation.IsCancellationRequested
                && !IsDeleting(group)
                && TryCompact(group, beforeEpoch: uint.MaxValue, cancellation)
                && _onDisk.TryUpdate(group, slots[group], onDisk);
        }

        foreach (Replica replica in core.Replicas.Where(r => !cancellation.IsCancellationRequested && !IsShrinking(r.Group)))
        {
            FreeReplacedState(replica, cancellation);
            FreeRemovedRecords(replica, cancellation);
        }

        RememberUnfreed();
        return isDone;
    }

    /// <summary>Takes over the work that the node's former process has left.</summary>
    private void ResumeOnce()
    {
        if (_hasResumed)
        {
            return;
        }

        _hasResumed = true;
        Dictionary<uint, long> unfreed = unfreedFile.Read();
        foreach (uint group in core.Catalog.Groups.Select(record => record.Id))
        {
            if (core.Find(group) is { } replica)
            {
                GarbageOf(replica).RemovedAtCompaction = -unfreed.GetValueOrDefault(group);
            }
            else if (
                engine.ApproximateStoredBytes(StateKeys.EpochStart(group, 1), StateKeys.EpochStart(group, uint.MaxValue))
                >= FewestReplacedBytes
            )
            {
                // The group has moved away.
                _onDisk.AddOrUpdate(group, 1, static (_, slots) => Math.Max(1, slots));
            }
        }
    }

    private void RememberUnfreed() =>
        unfreedFile.Write(
            core.Replicas.Select(replica => (replica.Group, Bytes: UnfreedBytes(replica))).Where(each => each.Bytes >= FewestRemovedBytes)
        );

    private long UnfreedBytes(Replica replica) => replica.Loop.State.RemovedBytes - GarbageOf(replica).RemovedAtCompaction;

    private void FreeReplacedState(Replica replica, CancellationToken cancellation)
    {
        Garbage garbage = GarbageOf(replica);
        uint epoch = replica.Loop.State.Keys.Epoch;
        if (epoch <= garbage.FirstEpoch)
        {
            return;
        }

        long replaced = engine.ApproximateStoredBytes(StateKeys.EpochStart(replica.Group, 1), StateKeys.EpochStart(replica.Group, epoch));
        if (replaced < FewestReplacedBytes || TryCompact(replica.Group, epoch, cancellation))
        {
            garbage.FirstEpoch = epoch;
        }
    }

    private void FreeRemovedRecords(Replica replica, CancellationToken cancellation)
    {
        Garbage garbage = GarbageOf(replica);
        long removed = replica.Loop.State.RemovedBytes;
        bool isOngoing = removed - garbage.RemovedAtLastRun > OngoingRemovalBytes;
        garbage.RemovedAtLastRun = removed;

        // A full volume needs whatever can be freed, at once.
        long unfreed = removed - garbage.RemovedAtCompaction;
        bool isWorthIt = core.DiskFull || (!isOngoing && unfreed >= SmallestRemovedShare * replica.Counters.StateBytes);
        if (isWorthIt && unfreed >= FewestRemovedBytes)
        {
            TryCompact(replica.Group, beforeEpoch: uint.MaxValue, cancellation);
        }
    }

    private Garbage GarbageOf(Replica replica) => _garbage.GetValue(replica, static _ => new Garbage());

    private bool IsDeleting(uint group) => core.Find(group)?.Status.Slots is { HasLeftovers: true } or { Move: not null };

    /// <summary>Rows that remain are written again before their files are deleted. That may use most of the reserve.</summary>
    private long SpareBytes() => core.Space.Latest.FreeBytes - (core.Space.Latest.ReserveBytes / 4);

    private bool TryCompact(uint group, uint beforeEpoch, CancellationToken cancellation)
    {
        Replica? rewritten = beforeEpoch == uint.MaxValue ? core.Find(group) : null;
        long removed = rewritten?.Loop.State.RemovedBytes ?? 0;

        (byte[] from, byte[] to) = (StateKeys.EpochStart(group, 0), StateKeys.EpochStart(group, beforeEpoch));
        if (rewritten is not null && SpareBytes() < Math.Min(engine.ApproximateStoredBytes(from, to), RocksDbOptions.SmallCompactionBytes))
        {
            return false;
        }

        try
        {
            core.Checkpoints.Flush();
        }
        catch (DiskFullException)
        {
            return false;
        }

        // The scrub's snapshot sees the deleted rows, and a round may take hours.
        scrub.Hurry();
        engine.Compact(from, to, SpareBytes, cancellation);
        if (rewritten is not null)
        {
            GarbageOf(rewritten).RemovedAtCompaction = removed;
            core.Sizes.Measure(rewritten);
        }

        return true;
    }

    /// <summary>What is known about the deleted rows of a replica.</summary>
    private sealed class Garbage
    {
        /// <summary>Earlier epochs take no space.</summary>
        public uint FirstEpoch { get; set; } = 1;

        public long RemovedAtLastRun { get; set; }

        /// <summary>Negative if the former process had not freed its deletions.</summary>
        public long RemovedAtCompaction { get; set; }
    }
}
