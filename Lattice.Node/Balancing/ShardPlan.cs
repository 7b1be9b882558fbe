using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Protocol.Requests;

namespace Lattice.Node.Balancing;

/// <summary>A change of the shard map cannot be made. The message says why.</summary>
internal sealed class ShardPlanException(string message) : Exception(message);

/// <summary>Plans changes of the shard map: groups that are split and merged.</summary>
internal static class ShardPlan
{
    /// <summary>Moves a part of a group's slots to a group without slots, which is created if there is none.</summary>
    /// <param name="catalog">The catalog.</param>
    /// <param name="group">The group to split.</param>
    /// <param name="at">First slot that moves; null: half of the slots stay.</param>
    /// <param name="members">Members of the system group.</param>
    /// <param name="id">Number of the move.</param>
    /// <param name="nodes">Placement of a new group; by default it is on all nodes.</param>
    /// <exception cref="ShardPlanException">The group cannot be split.</exception>
    public static SystemCatalog Split(
        SystemCatalog catalog,
        uint group,
        int? at,
        Configuration members,
        ulong id,
        ImmutableArray<int> nodes = default
    )
    {
        SlotSet owned = SlotsOf(catalog, group);
        int[] slots = [.. owned.Ranges().SelectMany(range => Enumerable.Range(range.First, range.End - range.First))];
        int first = at ?? (slots.Length < 2 ? 0 : slots[slots.Length / 2]);
        SlotSet moving = SlotSet.Of(slot => slot >= first && owned.Contains(slot));
        if (moving.IsEmpty || moving.Equals(owned))
        {
            throw new ShardPlanException(
                at is null
                    ? $"Group {group} has {slots.Length} slots, too few to split it."
                    : $"Group {group} has no slots on both sides of slot {at}. It has the slots {owned}."
            );
        }

        SystemCatalog next = catalog;
        int[] counts = catalog.CountSlots();
        GroupRecord? target = catalog.Groups.FirstOrDefault(record => counts[record.Id] == 0);
        if (target is null)
        {
            next = AddGroup(catalog, members, nodes);
            target = next.Groups[^1];
        }

        return next.AddMove(Order(id, group, target.Id, moving));
    }

    /// <summary>Moves all slots of a group to another one.</summary>
    /// <exception cref="ShardPlanException">The groups cannot be merged.</exception>
    public static SystemCatalog Merge(SystemCatalog catalog, uint group, uint into, ulong id)
    {
        _ = SlotsOf(catalog, into, mayBeEmpty: true);
        return group == into
            ? throw new ShardPlanException($"Group {group} cannot be merged into itself.")
            : catalog.AddMove(Order(id, group, into, SlotsOf(catalog, group)));
    }

    private static SystemCatalog AddGroup(SystemCatalog catalog, Configuration members, ImmutableArray<int> nodes)
    {
        if (catalog.Groups.Length >= SystemCatalog.MaxGroups)
        {
            throw new ShardPlanException($"The cluster has {SystemCatalog.MaxGroups} groups, which is the maximum.");
        }

        SystemCatalog next = catalog.AddGroup(members, nodes);
        if (next.Groups.Sum(record => record.Founders.Count) > SystemCatalog.MaxFounders)
        {
            throw new ShardPlanException(
                $"The groups of a cluster can be created with {SystemCatalog.MaxFounders} replicas in all, and a further group would "
                    + "exceed that. Merge two groups, so that the split can use the empty one."
            );
        }

        return next;
    }

    private static SlotSet SlotsOf(SystemCatalog catalog, uint group, bool mayBeEmpty = false)
    {
        if (!catalog.Groups.Any(record => record.Id == group))
        {
            throw new ShardPlanException($"There is no group {group}. The cluster has the groups 1 to {catalog.Groups.Length}.");
        }

        SlotSet slots = SlotSet.Of(slot => catalog.GroupOf(slot) == group);
        return slots.IsEmpty && !mayBeEmpty ? throw new ShardPlanException($"Group {group} has no slots.") : slots;
    }

    private static SlotMoveOrder Order(ulong id, uint from, uint to, SlotSet slots) =>
        new(id, from, to, [.. slots.Ranges().Select(range => new SlotSpan(range.First, range.End))]);
}
