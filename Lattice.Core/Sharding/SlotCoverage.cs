using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Grains.Requests;

namespace Lattice.Core.Sharding;

/// <summary>
/// Checks that snapshots of groups fit together. Each group is at an entry of its own. While slots move, their records may therefore be
/// missing, because the source has already given them up and the target has not received them yet.
/// </summary>
public sealed class SlotCoverage
{
    private readonly SystemCatalog _catalog;

    /// <param name="layouts">See <see cref="Layouts"/>.</param>
    public SlotCoverage(IReadOnlyDictionary<uint, byte[]> layouts)
    {
        Layouts = layouts;
        _catalog = layouts.GetValueOrDefault(SystemCatalog.Group) is [_, ..] record ? SystemCatalog.Decode(record) : SystemCatalog.Empty;
        Missing = [.. _catalog.Groups.Select(group => group.Id).Prepend(SystemCatalog.Group).Except(layouts.Keys)];
        IsConsistent = Check();
    }

    /// <summary>By group: the catalog of the system group, and the slot table of each data group. Empty if a group has none.</summary>
    public IReadOnlyDictionary<uint, byte[]> Layouts { get; }

    /// <summary>Groups of the cluster without a snapshot.</summary>
    public IReadOnlyList<uint> Missing { get; }

    /// <summary>Whether the snapshots agree with the catalog and with each other. Groups may be missing.</summary>
    public bool IsConsistent { get; }

    /// <summary>Whether each slot is in exactly one group, and the catalog leads to it.</summary>
    public bool IsWhole => IsConsistent && Missing.Count == 0;

    /// <summary>Reads and verifies a whole snapshot file, and returns the coverage of its groups.</summary>
    /// <exception cref="SnapshotCorruptException">The file is damaged.</exception>
    public static SlotCoverage Verify(SnapshotFileReader file)
    {
        var layouts = new Dictionary<uint, byte[]>();
        foreach (SnapshotSection section in file.Sections)
        {
            if (!layouts.TryAdd(section.Group, file.Verify(section, KeyOf(section.Group)) ?? []))
            {
                throw new SnapshotCorruptException($"It has group {section.Group} twice.");
            }
        }

        return new SlotCoverage(layouts);
    }

    internal static SlotCoverage Of(IEnumerable<GroupSnapshot> groups) =>
        new(groups.ToDictionary(group => group.Group, group => group.ReadRecord(KeyOf(group.Group)) ?? []));

    private static byte[] KeyOf(uint group) => group == SystemCatalog.Group ? Encoding.UTF8.GetBytes(SystemCatalog.Key) : [];

    private bool Check()
    {
        SlotMoveOrder? move = _catalog.NextMove;
        SlotSet moving = move is null ? SlotSet.None : SlotSet.Of(move.Contains);
        SlotSet covered = SlotSet.None;
        foreach ((uint group, byte[] layout) in Layouts.Where(entry => entry.Key != SystemCatalog.Group))
        {
            SlotTable? table = SlotTable.TryDecode(layout);
            SlotSet held = table?.Held ?? SlotSet.Of(slot => _catalog.FirstGroupOf(slot) == group);
            SlotSet assigned = SlotSet.Of(slot => _catalog.GroupOf(slot) == group);

            // Only the move in the catalog returns slots that a source has given up.
            bool isOrphaned = table?.Move is { Role: SlotMoveRole.Source } given && (group != move?.From || !given.Slots.Equals(moving));
            SlotSet allowed = group == move?.To ? assigned.Union(moving) : assigned;
            if (isOrphaned || covered.Overlaps(held) || !allowed.Contains(held) || !held.Contains(assigned.Except(moving)))
            {
                return false;
            }

            covered = covered.Union(held);
        }

        // A group that the catalog does not know yet would collide with the next new group after a restore.
        return Layouts.Keys.All(group => group <= _catalog.Groups.Length) && (Missing.Count > 0 || covered.Contains(moving));
    }
}
