using Lattice.Core.Catalog;
using Lattice.Core.Maintenance;
using Lattice.Grains.Requests;

namespace Lattice.Node.Balancing;

/// <summary>Whether a node can store groups.</summary>
internal enum NodeAvailability
{
    /// <summary>Stores groups and accepts more.</summary>
    Available,

    /// <summary>Gets no more groups, because it is short of free space.</summary>
    Full,

    /// <summary>Does not respond, or cannot vote yet. Its groups stay as they are, and the other nodes are balanced without it.</summary>
    Down,

    /// <summary>Has been down for so long that its groups move to other nodes, if there are any.</summary>
    Lost,
}

/// <summary>A member of the cluster.</summary>
/// <param name="Id">Node id.</param>
/// <param name="Zone">Its zone; empty: a zone of its own.</param>
/// <param name="Availability">Whether it can store groups.</param>
/// <param name="Workers">Threads that run its groups.</param>
internal sealed record NodeCapacity(int Id, string Zone, NodeAvailability Availability = NodeAvailability.Available, int Workers = 1);

/// <summary>The input of the planners: the members, and the size and load of each group. Immutable.</summary>
internal sealed class ClusterUsage
{
    // Small sizes are inexact. While the cluster has less data than this, the slots of a group count more than its size.
    private const double BytesOfAllSlots = 256 << 20;

    // Load below this share of a core is noise, and moves no group.
    private const double NoticeableLoad = 0.2;

    private readonly IReadOnlyDictionary<uint, GroupUsage> _groups;
    private readonly int[] _slots;
    private readonly HashSet<int> _missing;
    private readonly double _bytesPerSlot;
    private readonly double _totalBytes;
    private readonly double _totalLoad;

    /// <param name="catalog">The catalog.</param>
    /// <param name="nodes">The members that are to stay. Groups leave all other nodes.</param>
    /// <param name="groups">Usage of each group's leader. Groups without a leader are missing, and cannot move.</param>
    public ClusterUsage(SystemCatalog catalog, IReadOnlyList<NodeCapacity> nodes, IReadOnlyDictionary<uint, GroupUsage> groups)
    {
        (Catalog, Nodes, _groups, _slots) = (catalog, nodes, groups, catalog.CountSlots());
        _missing = [.. nodes.Where(node => node.Availability is NodeAvailability.Down or NodeAvailability.Lost).Select(node => node.Id)];
        uint[] exact = [.. catalog.Groups.Select(g => g.Id).Where(g => SlotsOf(g) > 0 && HasLeader(g) && !groups[g].IsShrinking)];
        _bytesPerSlot = exact.Length == 0 ? 0 : (double)exact.Sum(g => groups[g].Bytes) / exact.Sum(SlotsOf);
        _totalBytes = BytesOfAllSlots + catalog.Groups.Sum(g => BytesOf(g.Id));
        _totalLoad = Math.Max(1, catalog.Groups.Sum(g => LoadOf(g.Id)));
    }

    public SystemCatalog Catalog { get; }

    public IReadOnlyList<NodeCapacity> Nodes { get; }

    /// <summary>Whether a group is still deleting the records of slots that have moved away.</summary>
    public bool IsShrinking => _groups.Values.Any(usage => usage.IsShrinking);

    public bool HasLeader(uint group) => _groups.ContainsKey(group);

    public int LeaderOf(uint group) => _groups.GetValueOrDefault(group).Leader;

    /// <summary>Whether a member is down or lost.</summary>
    public bool IsMissing(int node) => _missing.Contains(node);

    /// <summary>Whether a replica of the group is on a missing member.</summary>
    public bool IsDegraded(uint group) => _missing.Any(node => Catalog.IsOn(group, node));

    public int SlotsOf(uint group) => _slots[group];

    public double BusyOf(uint group) => _groups.GetValueOrDefault(group).Busy;

    /// <summary>Size of a group. That of a shrinking group is estimated from the others.</summary>
    public long BytesOf(uint group) =>
        _groups.GetValueOrDefault(group) is var usage && (usage.IsShrinking || SlotsOf(group) == 0)
            ? Math.Min(usage.Bytes, (long)(_bytesPerSlot * SlotsOf(group)))
            : usage.Bytes;

    /// <summary>A group's share of the cluster's data, plus its share of the load.</summary>
    public double WeightOf(uint group) =>
        ((BytesOf(group) + (BytesOfAllSlots * SlotsOf(group) / SlotHash.Slots)) / _totalBytes) + (LoadOf(group) / _totalLoad);

    private double LoadOf(uint group) => Math.Max(0, BusyOf(group) - NoticeableLoad);
}
