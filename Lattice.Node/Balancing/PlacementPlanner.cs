using System.Collections.Immutable;
using Lattice.Core.Catalog;

namespace Lattice.Node.Balancing;

/// <summary>A new placement of a group. Both placements begin with the preferred leader.</summary>
/// <param name="Leader">The node that leads the group now, and so sends it to its new nodes.</param>
internal sealed record PlacementChange(uint Group, ImmutableArray<int> From, ImmutableArray<int> To, string Reason, int Leader)
{
    /// <summary>The nodes that get a copy of the group.</summary>
    public IEnumerable<int> Receivers => To.Except(From);

    /// <summary>The nodes that give the group up.</summary>
    public IEnumerable<int> Donors => From.Except(To);
}

/// <summary>
/// Decides which nodes store and lead each group. The goals, most important first: the wanted number of replicas, different zones,
/// equal weights of the nodes (<see cref="ClusterUsage.WeightOf"/>), and equal weights of the groups that they lead.
/// </summary>
internal sealed class PlacementPlanner
{
    // Nodes within this share of the mean weight are balanced.
    private const double Tolerance = 0.1;

    // A group moves only if two nodes differ by this multiple of its weight. At 1, a small change of sizes would move it back.
    private const double Hysteresis = 1.25;

    // A group with this share of another one's weight evens two nodes out about as well.
    private const double SimilarWeight = 0.8;

    private readonly ClusterUsage _usage;
    private readonly Dictionary<int, NodeCapacity> _nodes;
    private readonly int[] _available;
    private readonly List<Draft> _groups;
    private readonly List<PlacementChange> _changes = [];
    private readonly Dictionary<int, double> _stored = [];
    private readonly Dictionary<int, double> _led = [];

    private PlacementPlanner(ClusterUsage usage)
    {
        _usage = usage;
        _nodes = usage.Nodes.ToDictionary(node => node.Id);
        _available = [.. usage.Nodes.Where(node => node.Availability == NodeAvailability.Available).Select(node => node.Id)];
        List<Draft> placed = [.. usage.Catalog.Groups.Where(g => !g.Nodes.IsEmpty).Select(g => new Draft(g, usage.WeightOf(g.Id)))];
        placed.ForEach(group => Count(group, sign: 1));
        _groups = [.. placed.Where(group => usage.HasLeader(group.Record.Id)).OrderByDescending(group => group.Weight)];
    }

    private int Replicas => _usage.Catalog.Replicas;

    /// <summary>Plans only the replacement of replicas that are missing, or on nodes that are lost or leave.</summary>
    public static IReadOnlyList<PlacementChange> Repair(ClusterUsage usage)
    {
        var planner = new PlacementPlanner(usage);
        planner._groups.ForEach(planner.Repair);
        return planner._changes;
    }

    /// <summary>Plans all changes that lead to a balanced cluster.</summary>
    public static IReadOnlyList<PlacementChange> Balance(ClusterUsage usage)
    {
        var planner = new PlacementPlanner(usage);
        planner._groups.ForEach(planner.Repair);

        // The zone of a missing member is unknown, and its groups tolerate no further failure.
        planner._groups.RemoveAll(group => group.Nodes.Any(usage.IsMissing));
        planner._groups.ForEach(planner.Trim);
        planner._groups.ForEach(planner.SpreadOverZones);

        // Each step lowers a node, and raises others only to less than that node had. So both loops end.
        while (planner.TryMoveReplica()) { }

        while (planner.TryMoveLeader()) { }

        return planner._changes;
    }

    /// <summary>Chooses the nodes of a new group; empty if all nodes store all groups.</summary>
    public static ImmutableArray<int> ForNewGroup(ClusterUsage usage)
    {
        var planner = new PlacementPlanner(usage);
        ImmutableArray<int> nodes = [];
        while (nodes.Length < planner.Replicas && planner.BestBeside(nodes) is not 0 and var next)
        {
            nodes = nodes.Add(next);
        }

        return [.. nodes.OrderBy(planner._led.GetValueOrDefault)];
    }

    /// <summary>Whether some nodes store more than others.</summary>
    public static bool IsUneven(ClusterUsage usage) => new PlacementPlanner(usage) is var planner && planner.Uneven(planner._stored).Any();

    private void Repair(Draft group)
    {
        foreach (int node in group.Nodes.Where(id => _nodes.GetValueOrDefault(id) is null or { Availability: NodeAvailability.Lost }))
        {
            bool isLost = _nodes.ContainsKey(node);
            ImmutableArray<int> rest = group.Nodes.Remove(node);
            rest = rest.Length < Replicas && BestBeside(rest) is not 0 and var successor ? rest.Add(successor) : rest;

            // Without a successor a lost node stays, because it may return.
            if (rest.Length >= (isLost ? Math.Min(Replicas, group.Nodes.Length) : 1))
            {
                Set(group, rest, isLost ? $"node {node} is lost" : $"node {node} leaves the cluster");
            }
        }

        while (group.Nodes.Length < Replicas && BestBeside(group.Nodes) is not 0 and var next)
        {
            Set(group, group.Nodes.Add(next), $"fewer than {Replicas} replicas");
        }
    }

    private void Trim(Draft group)
    {
        while (group.Nodes.Length > Replicas)
        {
            int surplus = group.Nodes.MaxBy(node => (InZoneOf(node, group.Nodes), node != group.Nodes[0], _stored[node]));
            Set(group, group.Nodes.Remove(surplus), $"more than {Replicas} replicas");
        }
    }

    private void SpreadOverZones(Draft group)
    {
        foreach (int node in group.Nodes.OrderByDescending(node => _stored[node]))
        {
            ImmutableArray<int> rest = group.Nodes.Remove(node);
            if (BestBeside(rest) is not 0 and var other && InZoneOf(other, rest) < InZoneOf(node, rest))
            {
                Set(group, rest.Add(other), $"several replicas in zone {_nodes[node].Zone}");
            }
        }
    }

    private bool TryMoveReplica()
    {
        foreach ((int from, int to, double difference) in Uneven(_stored))
        {
            bool Fits(Draft g) =>
                g.Nodes.Contains(from) && !g.Nodes.Contains(to) && InZoneOf(to, g.Nodes.Remove(from)) <= InZoneOf(from, g.Nodes);
            if (Lighter(difference).Where(Fits).ToList() is [var heaviest, ..] candidates)
            {
                Draft group = WithFewestCommonNodes(candidates.TakeWhile(g => g.Weight >= SimilarWeight * heaviest.Weight), from, to);
                Set(group, group.Nodes.Remove(from).Add(to), $"node {from} has more data or load than node {to}");
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Chooses the group whose other nodes have the fewest groups in common with its new node. The groups of a node then have many
    /// different leaders, which can all send copies when that node is lost.
    /// </summary>
    private Draft WithFewestCommonNodes(IEnumerable<Draft> candidates, int from, int to)
    {
        Dictionary<int, int> common = _groups
            .Where(g => g.Nodes.Contains(to))
            .SelectMany(g => g.Nodes)
            .CountBy(node => node)
            .ToDictionary();
        return candidates.MinBy(group => group.Nodes.Where(node => node != from).Sum(common.GetValueOrDefault))!;
    }

    private bool TryMoveLeader()
    {
        foreach ((int from, int to, double difference) in Uneven(_led))
        {
            Draft? Between(int leader, int next) => Lighter(difference).FirstOrDefault(g => g.Nodes[0] == leader && g.Nodes.Contains(next));
            void Transfer(Draft g, int next) => Set(g, [next, .. g.Nodes.Remove(next)], $"node {from} leads more than node {to}");
            if (Between(from, to) is { } group)
            {
                Transfer(group, to);
                return true;
            }

            // Nodes of one zone share no group. A third node takes one leadership, and gives another.
            foreach (int via in _available.Except([from, to]))
            {
                if (
                    Between(from, via) is { } first
                    && Between(via, to) is { } second
                    && IsBetween(_led[via] + first.Weight - second.Weight, to, from)
                )
                {
                    Transfer(first, via);
                    Transfer(second, to);
                    return true;
                }
            }
        }

        return false;
    }

    private bool IsBetween(double weight, int light, int heavy) =>
        weight > _led.GetValueOrDefault(light) && Hysteresis * weight < _led[heavy];

    /// <summary>Groups whose move reduces a difference between two nodes, the heaviest first.</summary>
    private IEnumerable<Draft> Lighter(double difference) => _groups.Where(g => g.Weight > 0 && Hysteresis * g.Weight < difference);

    /// <summary>Pairs of nodes of which one is outside of the tolerance, the largest difference first.</summary>
    private IEnumerable<(int From, int To, double Difference)> Uneven(Dictionary<int, double> weights)
    {
        KeyValuePair<int, double>[] present = [.. weights.Where(node => !_usage.IsMissing(node.Key))];
        double mean = present.Sum(node => node.Value) / Math.Max(1, _nodes.Keys.Count(node => !_usage.IsMissing(node)));
        return from heavy in present
            from light in _available
            let weight = weights.GetValueOrDefault(light)
            where heavy.Value > weight && (heavy.Value > (1 + Tolerance) * mean || weight < (1 - Tolerance) * mean)
            orderby heavy.Value - weight descending
            select (heavy.Key, light, heavy.Value - weight);
    }

    /// <summary>The best node for another replica; 0 if there is none.</summary>
    private int BestBeside(ImmutableArray<int> nodes) =>
        _available.Except(nodes).OrderBy(node => (InZoneOf(node, nodes), _stored.GetValueOrDefault(node))).FirstOrDefault();

    /// <summary>Counts the other nodes that share a node's zone.</summary>
    private int InZoneOf(int node, ImmutableArray<int> nodes) =>
        _nodes.GetValueOrDefault(node)?.Zone is { Length: > 0 } zone
            ? nodes.Count(other => other != node && _nodes.GetValueOrDefault(other)?.Zone == zone)
            : 0;

    private void Set(Draft group, ImmutableArray<int> nodes, string reason)
    {
        if (_changes is [.., var last] && last.Group == group.Record.Id)
        {
            _changes[^1] = last with { To = nodes };
        }
        else
        {
            _changes.Add(new PlacementChange(group.Record.Id, group.Nodes, nodes, reason, _usage.LeaderOf(group.Record.Id)));
        }

        Count(group, sign: -1);
        group.Nodes = nodes;
        Count(group, sign: 1);
    }

    private void Count(Draft group, int sign)
    {
        _led[group.Nodes[0]] = _led.GetValueOrDefault(group.Nodes[0]) + (sign * group.Weight);
        foreach (int node in group.Nodes)
        {
            _stored[node] = _stored.GetValueOrDefault(node) + (sign * group.Weight);
        }
    }

    private sealed record Draft(GroupRecord Record, double Weight)
    {
        public ImmutableArray<int> Nodes { get; set; } = Record.Nodes;
    }
}
