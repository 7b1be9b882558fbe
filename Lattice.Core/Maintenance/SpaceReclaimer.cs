using System.Collections.Concurrent;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Storage;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Compacts the rows of groups that have lost slots, or have moved away. Without further writes, the engine would keep deleted rows on
/// disk, and count them in the group's size.
/// </summary>
internal sealed class SpaceReclaimer(NodeCore core, IStateEngine engine)
{
    // Number of slots whose records may be on disk, by group.
    private readonly ConcurrentDictionary<uint, int> _onDisk = new();
    private volatile int[] _slots = [];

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
        int[] slots = _slots;
        bool isDone = true;
        foreach ((uint group, int onDisk) in _onDisk.Where(pair => pair.Key < slots.Length && slots[pair.Key] < pair.Value))
        {
            isDone &=
                !cancellation.IsCancellationRequested
                && !IsDeleting(group)
                && TryCompact(group, cancellation)
                && _onDisk.TryUpdate(group, slots[group], onDisk);
        }

        return isDone;
    }

    private bool IsDeleting(uint group) => core.Find(group)?.Status.Slots is { HasLeftovers: true } or { Move: not null };

    private bool TryCompact(uint group, CancellationToken cancellation)
    {
        // A compaction writes the remaining rows before it deletes their files.
        VolumeSpace space = core.Space.Latest;
        if (core.Find(group) is not null && space.FreeBytes - engine.ApproximateSize(group) < space.ReserveBytes)
        {
            return false;
        }

        try
        {
            core.Checkpoints.Flush();
            engine.Compact(group, cancellation);
            return true;
        }
        catch (DiskFullException)
        {
            return false;
        }
    }
}
