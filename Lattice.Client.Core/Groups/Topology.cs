using Lattice.Grains;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Groups;

/// <summary>Maps slots to groups. Immutable.</summary>
internal sealed class Topology
{
    private readonly SlotRun[] _runs;
    private readonly Dictionary<uint, Lazy<SlotSet>> _slots;

    public Topology(ClusterTopology topology)
    {
        _runs = [.. topology.Slots.OrderBy(run => run.First)];
        Groups = [.. _runs.Select(run => run.Group).Distinct()];
        _slots = Groups.ToDictionary(group => group, group => new Lazy<SlotSet>(() => SlotSet.Of(slot => GroupOf(slot) == group)));
        (ClusterId, MapHash, Owner) = (topology.ClusterId, ShardMapHash.Of(topology), new OwnerTag(topology.Owner));
        HasExpiryChanges = topology.HasExpiryChanges;
    }

    public ulong ClusterId { get; }

    /// <summary>Marks the ids of this client's leases and transactions.</summary>
    public OwnerTag Owner { get; }

    /// <inheritdoc cref="ClusterTopology.HasExpiryChanges"/>
    public bool HasExpiryChanges { get; }

    /// <summary>The <see cref="ShardMapHash"/>.</summary>
    public ulong MapHash { get; }

    /// <summary>All groups that have slots.</summary>
    public IReadOnlyList<uint> Groups { get; }

    /// <summary>Hash of the group's slots, which the group checks in a scan.</summary>
    public ulong SlotsOf(uint group) => SetOf(group).Hash;

    public SlotSet SetOf(uint group) => _slots[group].Value;

    /// <summary>The groups that may have keys of a range.</summary>
    public IReadOnlyList<uint> GroupsOf(KeyRange range) => range.Slot is { } slot ? [GroupOf(slot)] : Groups;

    public uint GroupOf(int slot)
    {
        int low = 0;
        int high = _runs.Length - 1;
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            (low, high) = _runs[middle].First <= slot ? (middle, high) : (low, middle - 1);
        }

        return _runs[low].Group;
    }
}
