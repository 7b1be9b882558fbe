using Lattice.Core.Catalog;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Maintenance;
using Lattice.Node.Balancing;

namespace Lattice.Core.Tests.Balancing;

/// <summary>A cluster for the planners. Its groups have 1 GiB each, and begin on the first three nodes.</summary>
internal sealed class PlannedCluster
{
    public const long GiB = 1L << 30;

    private static readonly Configuration Members = new() { ClusterId = 1, Voters = [1, 2, 3] };

    /// <param name="groups">Number of groups.</param>
    /// <param name="zones">One letter for each node; a dot: no zone.</param>
    public PlannedCluster(int groups, string zones)
    {
        Catalog = SystemCatalog.CreateNew("test", Members, groups, new StateLimits()).WithReplicas(3, Members.Voters);
        Nodes = [.. zones.Select((zone, i) => new NodeCapacity(i + 1, zone == '.' ? "" : $"{zone}", Workers: 2))];
        Groups = Catalog.Groups.ToDictionary(g => g.Id, _ => new GroupUsage(GiB));
    }

    public SystemCatalog Catalog { get; set; }

    public List<NodeCapacity> Nodes { get; }

    public Dictionary<uint, GroupUsage> Groups { get; }

    public ClusterUsage Usage => new(Catalog, Nodes, Groups.ToDictionary(g => g.Key, g => g.Value with { Leader = LeaderOf(g.Key) }));

    public IEnumerable<int> Stored => Nodes.Select(node => Catalog.Groups.Count(g => g.Nodes.Contains(node.Id)));

    public void Set(int node, NodeAvailability availability) => Nodes[node - 1] = Nodes[node - 1] with { Availability = availability };

    public IReadOnlyList<PlacementChange> Apply(Func<ClusterUsage, IReadOnlyList<PlacementChange>> planner)
    {
        IReadOnlyList<PlacementChange> plan = planner(Usage);
        Catalog = plan.Aggregate(Catalog, (catalog, change) => catalog.Place(change.Group, change.To));
        return plan;
    }

    /// <summary>Splits a group at time 0. Both halves get half of its size.</summary>
    public void Split(uint group, bool isAutomatic = true)
    {
        Catalog = ShardPlan.Split(Catalog, group, at: null, Members, id: 1, PlacementPlanner.ForNewGroup(Usage)).Reassign(0).CompleteMove();
        Catalog = Catalog.With(Catalog.Groups[^1] with { IsAutomatic = isAutomatic });
        Groups[group] = Groups[Catalog.Groups[^1].Id] = Groups[group] with { Bytes = Groups[group].Bytes / 2 };
    }

    private int LeaderOf(uint group) =>
        Catalog.NodesOf(group).FirstOrDefault(id => Nodes.Exists(node => node.Id == id && node.Availability == NodeAvailability.Available));
}
