using System.Collections.Immutable;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Maintenance;
using Lattice.Core.Replication;
using Lattice.Node.Balancing;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Operations;

/// <summary>State of the cluster at one time, as its nodes see it.</summary>
internal sealed class ClusterSnapshot
{
    public ClusterSnapshot(IEnumerable<NodeMembership> nodes, SystemCatalog catalog)
    {
        Catalog = catalog;
        Nodes = new SortedDictionary<int, NodeMembership>(nodes.ToDictionary(n => n.Node));
        ILookup<uint, KeyValuePair<int, GroupMembership>> replicas = Nodes
            .Values.SelectMany(n => n.Groups.Select(g => KeyValuePair.Create(n.Node, g)))
            .ToLookup(replica => replica.Value.Group);

        // A removed node may have groups of a history that the cluster has left.
        IReadOnlyList<int> removed = new GroupObservation(SystemCatalog.Group, replicas[SystemCatalog.Group], []).Members.Removed;
        Groups =
        [
            .. replicas
                .Where(g => g.Any(replica => !removed.Contains(replica.Key)))
                .Select(g => g.Key)
                .Concat(catalog.Groups.Select(g => g.Id))
                .Append(SystemCatalog.Group)
                .Distinct()
                .Order()
                .Select(g => new GroupObservation(g, replicas[g], catalog.NodesOf(g))),
        ];
    }

    /// <summary>The catalog (<see cref="CatalogStore.GetAsync"/>).</summary>
    public SystemCatalog Catalog { get; }

    /// <summary>The nodes that responded.</summary>
    public SortedDictionary<int, NodeMembership> Nodes { get; }

    /// <summary>The groups, starting with the system group.</summary>
    public IReadOnlyList<GroupObservation> Groups { get; }

    public GroupObservation System => Groups[0];

    /// <summary>Groups without a leader.</summary>
    public IReadOnlyList<uint> Leaderless => [.. Groups.Where(g => g.Leader == 0).Select(g => g.Group)];

    /// <summary>Response of the leader of the system group, or of the most up-to-date replica.</summary>
    public NodeMembership? MostUpToDateNode =>
        Nodes.GetValueOrDefault(System.Leader)
        ?? Nodes.Values.OrderByDescending(n => n.Groups.Count > 0 ? n.Groups[0].Applied : 0).FirstOrDefault();

    /// <summary>Groups that every member stores. The others change their members by themselves, as their placement says.</summary>
    public IEnumerable<GroupObservation> GroupsOnAllNodes => Groups.Where(g => !g.IsPlaced);

    /// <summary>Members that did not respond, or cannot vote yet.</summary>
    public IReadOnlyList<int> MissingMembers => [.. System.Members.Voters.Except(System.AvailableVoters), .. System.Members.Learners];

    /// <summary>Members that did not respond.</summary>
    public IReadOnlyList<int> SilentMembers => [.. System.Members.Voters.Concat(System.Members.Learners).Except(Nodes.Keys)];

    /// <summary>Returns the input of the planners.</summary>
    /// <param name="catalog">The catalog to plan for; by default <see cref="Catalog"/>.</param>
    /// <param name="leaving">A member that is being removed; 0 if none.</param>
    /// <param name="lost">Members that have been down for too long.</param>
    public ClusterUsage Usage(SystemCatalog? catalog = null, int leaving = 0, IReadOnlyCollection<int>? lost = null)
    {
        Dictionary<uint, GroupUsage> groups = Groups
            .Where(g => g.Leader != 0)
            .ToDictionary(g => g.Group, g => new GroupUsage(g.Members.Bytes, g.Members.Busy, g.Members.IsShrinking, g.Leader));

        // A compaction of a new replica needs its size once more.
        long needed = 2 * Groups.Max(g => g.Members.Bytes);
        HashSet<int> voting = [.. System.AvailableVoters];
        NodeCapacity Capacity(int id)
        {
            NodeMembership? node = Nodes.GetValueOrDefault(id);
            NodeAvailability availability = node switch
            {
                null when lost?.Contains(id) == true => NodeAvailability.Lost,
                _ when node is null || !voting.Contains(id) => NodeAvailability.Down,
                _ => node.UsableBytes > needed ? NodeAvailability.Available : NodeAvailability.Full,
            };
            return new NodeCapacity(id, node?.Zone ?? "", availability, node?.Workers ?? 0);
        }

        IEnumerable<int> members = System.Members.Voters.Concat(System.Members.Learners).Where(id => id != leaving);
        return new ClusterUsage(catalog ?? Catalog, [.. members.Select(Capacity)], groups);
    }
}

/// <summary>State of a group at one time.</summary>
internal sealed class GroupObservation
{
    public GroupObservation(uint group, IEnumerable<KeyValuePair<int, GroupMembership>> replicas, ImmutableArray<int> placement)
    {
        Group = group;
        Placement = placement;
        Replicas = new SortedDictionary<int, GroupMembership>(replicas.ToDictionary());

        // A deposed leader that does not know its successor yet has a lower term.
        Leader = Replicas.Where(r => r.Value.Leads).OrderByDescending(r => r.Value.Term).Select(r => r.Key).FirstOrDefault();
        Members = Replicas.GetValueOrDefault(Leader)
            ?? Replicas.Values.Where(r => r.Voters.Count > 0).OrderByDescending(r => (r.Applied, r.Term)).FirstOrDefault()
            ?? new GroupMembership { Group = group };
    }

    public uint Group { get; }

    /// <summary>Nodes that are to store the group, beginning with the preferred leader; empty: all nodes.</summary>
    public ImmutableArray<int> Placement { get; }

    public bool IsPlaced => !Placement.IsEmpty;

    /// <summary>Whether the members differ from the placement.</summary>
    public bool IsMoving => IsPlaced && (Members.Learners.Count > 0 || !Members.Voters.SequenceEqual(Placement.Order()));

    /// <summary>Returns whether a node is to store the group.</summary>
    public bool IsOn(int node) => !IsPlaced || Placement.Contains(node);

    /// <summary>Node id of the leader; 0 if no leader responded.</summary>
    public int Leader { get; }

    /// <summary>Membership of the group, from its leader or the most up-to-date replica.</summary>
    public GroupMembership Members { get; }

    /// <summary>Replicas that responded, by node id.</summary>
    public SortedDictionary<int, GroupMembership> Replicas { get; }

    /// <summary>Size of the largest replica that responded.</summary>
    public long Bytes => Replicas.Values.Select(replica => replica.Bytes).DefaultIfEmpty().Max();

    /// <summary>Voters that responded and can vote.</summary>
    public IReadOnlyList<int> AvailableVoters => [.. Members.Voters.Where(v => Replicas.GetValueOrDefault(v) is { IsAble: true })];

    /// <summary>The member that can win a forced election. A learner with more entries objects to every voter.</summary>
    /// <remarks>If no replica knows a member, as before the bootstrap, it is any node that responded.</remarks>
    public int ForcedCandidate => MostUpToDate(Members.Voters.Count == 0 ? Replicas.Keys : Members.Voters.Concat(Members.Learners));

    /// <summary>Returns what a node reports of one of its replicas.</summary>
    public static GroupMembership Describe(ReplicaStatus replica, GroupUsage usage) =>
        new()
        {
            Group = replica.Group,
            Leads = replica.Role == RaftRole.Leader,
            IsAble = replica.Role is RaftRole.Leader or RaftRole.Follower or RaftRole.Candidate or RaftRole.PreCandidate,
            Term = replica.Term,
            Commit = replica.Commit,
            Applied = replica.Applied.Index,
            LastIndex = replica.LastIndex,
            LastTerm = replica.LastTerm,
            Voters = [.. replica.Configuration.Voters],
            Learners = [.. replica.Configuration.Learners],
            Removed = [.. replica.Configuration.Removed],
            IsJoint = replica.Configuration.IsJoint,
            Bytes = usage.Bytes,
            Busy = usage.Busy,
            IsShrinking = usage.IsShrinking,
        };

    /// <summary>Returns whether a node is a voter or learner.</summary>
    public bool Has(int node) => Members.Voters.Contains(node) || Members.Learners.Contains(node);

    /// <summary>Returns the node with the most up-to-date log; 0 if none responded.</summary>
    public int MostUpToDate(IEnumerable<int> among) =>
        among.Where(Replicas.ContainsKey).OrderByDescending(node => (Replicas[node].LastTerm, Replicas[node].LastIndex)).FirstOrDefault();
}
