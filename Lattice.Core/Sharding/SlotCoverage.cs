using System.Text;
using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Sharding;

/// <summary>
/// Checks that snapshots of groups fit together. Each group is at an entry of its own. While slots move, their records may therefore be
/// missing, because the source has already given them up and the target has not received them yet.
/// </summary>
public sealed class SlotCoverage
{
    private readonly SystemCatalog _catalog;
    private readonly Dictionary<uint, SlotTable?> _tables;

    /// <param name="layouts">See <see cref="Layouts"/>.</param>
    public SlotCoverage(IReadOnlyDictionary<uint, byte[]> layouts)
    {
        Layouts = layouts;
        _catalog = layouts.GetValueOrDefault(SystemCatalog.Group) is [_, ..] record ? SystemCatalog.Decode(record) : SystemCatalog.Empty;
        Missing = [.. _catalog.Groups.Select(group => group.Id).Prepend(SystemCatalog.Group).Except(layouts.Keys)];
        _tables = layouts.Where(entry => entry.Key != SystemCatalog.Group).ToDictionary(e => e.Key, e => SlotTable.TryDecode(e.Value));
        IsConsistent = Check();
    }

    /// <summary>By group: the catalog of the system group, and the slot table of each data group. Empty if a group has none.</summary>
    public IReadOnlyDictionary<uint, byte[]> Layouts { get; }

    /// <summary>Groups of the cluster without a snapshot.</summary>
    public IReadOnlyList<uint> Missing { get; }

    /// <summary>Whether the snapshots agree with the catalog and with each other. Groups may be missing.</summary>
    internal bool IsConsistent { get; }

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

    /// <summary>
    /// Reads the records with a prefix that clients can see, group by group, and at last those of <see cref="CommittedIntents"/>. Skips
    /// system records, and the copies and leftovers of a move.
    /// </summary>
    /// <exception cref="SnapshotCorruptException">A block is damaged.</exception>
    public static IEnumerable<SnapshotRecord> ReadRecords(SnapshotFileReader file, ReadOnlyMemory<byte> prefix) =>
        RestorableRecords.Read(start => ReadStored(file, start), prefix.ToArray());

    /// <summary>Reads the records with a prefix as they are stored, each from the group that holds its slot.</summary>
    /// <exception cref="SnapshotCorruptException">A block is damaged.</exception>
    private static IEnumerable<SnapshotRecord> ReadStored(SnapshotFileReader file, ReadOnlyMemory<byte> prefix)
    {
        var coverage = new SlotCoverage(file.Sections.ToDictionary(section => section.Group, LayoutOf));
        foreach (SnapshotSection section in file.Sections.Where(section => section.Group != SystemCatalog.Group))
        {
            SlotSet? held = coverage.HeldBy(section.Group);
            foreach (SnapshotRecord found in file.ReadRecords(section, prefix))
            {
                if (held?.Contains(SlotHash.SlotOf(found.Key.Span)) != false)
                {
                    yield return found;
                }
            }
        }

        byte[] LayoutOf(SnapshotSection section) =>
            KeyOf(section.Group) is var key
            && file.ReadRecords(section, key).FirstOrDefault() is { Record.Exists: true } first
            && first.Key.Length == key.Length
                ? first.Record.Value.ToArray()
                : [];
    }

    internal static SlotCoverage Of(IEnumerable<GroupSnapshot> groups) =>
        new(groups.ToDictionary(group => group.Group, group => group.ReadRecord(KeyOf(group.Group)) ?? []));

    /// <summary>
    /// Returns the slots whose current records a data group has; null if it has no table, and so no other records. A source need not know
    /// yet that the target owns its slots: a restored cluster completes that move.
    /// </summary>
    internal SlotSet? HeldBy(uint group) =>
        _tables[group]?.Move is { Role: SlotMoveRole.Source } given
        && _tables.GetValueOrDefault(given.Other)?.Owned.Contains(given.Slots) == true
            ? _tables[group]!.Owned
            : _tables[group]?.Held;

    private static byte[] KeyOf(uint group) => group == SystemCatalog.Group ? Encoding.UTF8.GetBytes(SystemCatalog.Key) : [];

    private bool Check()
    {
        SlotMoveOrder? move = _catalog.NextMove;
        SlotSet moving = move is null ? SlotSet.None : SlotSet.Of(move.Contains);
        SlotSet covered = SlotSet.None;
        foreach ((uint group, SlotTable? table) in _tables)
        {
            SlotSet held = HeldBy(group) ?? SlotSet.Of(slot => _catalog.FirstGroupOf(slot) == group);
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
