using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Grains.Requests;

namespace Lattice.Core.Catalog;

/// <summary>A range of slots of one group, from <paramref name="First"/> up to the first slot of the next range.</summary>
public readonly record struct SlotRange(int First, uint Group);

/// <summary>The slots from <paramref name="First"/> up to <paramref name="End"/>, exclusive.</summary>
public readonly record struct SlotSpan(int First, int End)
{
    /// <summary>Whether the span has a slot.</summary>
    internal bool Contains(int slot) => slot >= First && slot < End;
}

/// <summary>Slots that are to move from one group to another. The leader of the source moves them.</summary>
/// <param name="Id">Identifies the move.</param>
/// <param name="From">Group that owns the slots.</param>
/// <param name="To">Group that will own them.</param>
/// <param name="Slots">The slots, ordered.</param>
public sealed record SlotMoveOrder(ulong Id, uint From, uint To, ImmutableArray<SlotSpan> Slots)
{
    /// <summary>Whether a slot is to move.</summary>
    public bool Contains(int slot) => Slots.Any(span => span.Contains(slot));
}

/// <summary>Slots that have moved recently.</summary>
/// <param name="From">Group that owned them before.</param>
/// <param name="AtMs">When they moved, in milliseconds since 1970 by the group's clock.</param>
/// <param name="Slots">The slots, ordered.</param>
public sealed record FormerSlots(uint From, ulong AtMs, ImmutableArray<SlotSpan> Slots);

/// <summary>
/// Identity, data groups and shard map of the cluster, a record of the system group (group 0). The leader writes it when it
/// bootstraps the cluster. It changes when groups are added and slots move. Immutable.
/// </summary>
public sealed record SystemCatalog
{
    /// <summary>Number of the system group.</summary>
    public const uint Group = 0;

    /// <summary>Key of the record in the system group.</summary>
    public const string Key = "cluster/layout";

    /// <summary>Key of the record in the system group that has Orleans' membership table.</summary>
    public static ReadOnlySpan<byte> MembershipKey => "cluster/silos"u8;

    // Longer than any client retries a write.
    private const ulong RecentMs = 10 * 60 * 1000;

    /// <summary>Maximum number of data groups in a cluster.</summary>
    public const int MaxGroups = 1024;

    /// <summary>
    /// Maximum number of initial members of all groups together. The catalog is a record of at most 1 MiB, and lists each of them in up
    /// to 27 bytes. The groups and their slots need the rest.
    /// </summary>
    public const int MaxFounders = 25_000;

    // The groups of a new cluster begin on more nodes than they need, because the zones are unknown then. The balancer keeps a replica
    // in each zone, and removes the others.
    private const int FirstNodes = 9;

    /// <summary>The catalog before the cluster is bootstrapped.</summary>
    public static SystemCatalog Empty { get; } = new();

    /// <summary>Format version of the record.</summary>
    [JsonRequired]
    public int Version { get; init; } = 1;

    public string Name { get; init; } = "";

    /// <summary>Id of the cluster; 0 before bootstrap.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>Data groups, ordered by id.</summary>
    public ImmutableArray<GroupRecord> Groups { get; init; } = [];

    /// <summary>
    /// The shard map of the bootstrap, ordered by slot. It never changes: a group owns its slots of this map until it records others
    /// (<see cref="SlotTable"/>).
    /// </summary>
    public ImmutableArray<SlotRange> Slots { get; init; } = [];

    /// <summary>The shard map since slots have moved, ordered by slot; empty before.</summary>
    public ImmutableArray<SlotRange> Moved { get; init; } = [];

    /// <summary>Slots that are to move, one after another.</summary>
    public ImmutableArray<SlotMoveOrder> Moves { get; init; } = [];

    /// <summary>Number of the last move that is complete; 0: none.</summary>
    public ulong LastMove { get; init; }

    /// <summary>
    /// Moves of the last minutes, oldest first. The load of their groups has not settled yet.
    /// </summary>
    public ImmutableArray<FormerSlots> Former { get; init; } = [];

    /// <summary>Nodes that store each data group; 0: all nodes.</summary>
    public int Replicas { get; init; }

    /// <summary>
    /// Whether groups are split, merged and moved automatically. Off in clusters that began before version 0.3.0.
    /// </summary>
    public bool IsBalancing { get; init; }

    /// <summary>Limits of commands and queries. They affect the results of commands, so all replicas need the same limits.</summary>
    public StateLimits Limits { get; init; } = new();

    /// <summary>Whether the cluster is bootstrapped.</summary>
    public bool IsBootstrapped => ClusterId != 0;

    /// <summary>The current shard map, ordered by slot.</summary>
    [JsonIgnore]
    public ImmutableArray<SlotRange> Map => Moved.IsEmpty ? Slots : Moved;

    /// <summary>The next move; null if there is none.</summary>
    [JsonIgnore]
    public SlotMoveOrder? NextMove => Moves.IsEmpty ? null : Moves[0];

    /// <summary>The slot's group at the bootstrap; null before.</summary>
    public uint? FirstGroupOf(int slot) => Slots.IsEmpty ? null : GroupIn(Slots, slot);

    /// <summary>The slot's group; null before bootstrap.</summary>
    public uint? GroupOf(int slot) => Slots.IsEmpty ? null : GroupIn(Map, slot);

    /// <summary>Whether slots have moved since the bootstrap, or are to move.</summary>
    [JsonIgnore]
    public bool HasMoves => !Moved.IsEmpty || !Moves.IsEmpty;

    /// <summary>Returns the number of slots of each group, by its id.</summary>
    public int[] CountSlots()
    {
        int[] counts = new int[Groups.Length + 1];
        ImmutableArray<SlotRange> map = Map;
        for (int i = 0; i < map.Length; i++)
        {
            counts[map[i].Group] += (i + 1 < map.Length ? map[i + 1].First : SlotHash.Slots) - map[i].First;
        }

        return counts;
    }

    /// <summary>Whether groups can have this many replicas. An even number tolerates no more failures than the odd one below.</summary>
    public static bool IsValidReplicas(int replicas) => replicas is 3 or 5 or 7;

    /// <summary>The group's placement (<see cref="GroupRecord.Nodes"/>); empty for the system group and for unknown groups.</summary>
    public ImmutableArray<int> NodesOf(uint group) => group == Group || group > Groups.Length ? [] : Groups[(int)group - 1].Nodes;

    /// <summary>Whether a node is to store a group.</summary>
    public bool IsOn(uint group, int node) => NodesOf(group) is var nodes && (nodes.IsEmpty || nodes.Contains(node));

    /// <summary>The node that should lead a group; 0 if the group has no placement and no node was chosen.</summary>
    /// <param name="group">The group.</param>
    /// <param name="chosen">Node that an operator chose to lead all groups; 0: none.</param>
    internal int PreferredLeaderOf(uint group, int chosen) => IsOn(group, chosen) ? chosen : NodesOf(group)[0];

    /// <summary>The configuration with which a group begins.</summary>
    internal Configuration FirstMembersOf(GroupRecord group) =>
        new()
        {
            ClusterId = ClusterId,
            Voters = [.. group.Founders.Keys],
            Incarnations = group.Founders,
        };

    /// <summary>Changes the placement of a group.</summary>
    public SystemCatalog Place(uint group, ImmutableArray<int> nodes) => With(Groups[(int)group - 1] with { Nodes = nodes });

    /// <summary>Replaces the record of a group.</summary>
    public SystemCatalog With(GroupRecord record) => this with { Groups = Groups.SetItem((int)record.Id - 1, record) };

    /// <summary>Adds a group without slots.</summary>
    /// <param name="system">Members of the system group.</param>
    /// <param name="nodes">Placement of the group; by default it is on all nodes.</param>
    public SystemCatalog AddGroup(Configuration system, ImmutableArray<int> nodes = default)
    {
        IEnumerable<int> members = nodes.IsDefaultOrEmpty ? system.Voters : nodes;
        var record = new GroupRecord(Groups[^1].Id + 1, members.ToImmutableSortedDictionary(node => node, system.IncarnationOf));
        return this with { Groups = Groups.Add(record with { Nodes = nodes }) };
    }

    /// <summary>Sets the number of replicas. Groups without a placement get one with all of these nodes, where they already are.</summary>
    public SystemCatalog WithReplicas(int replicas, IReadOnlyList<int> nodes)
    {
        ImmutableArray<int> All(uint group) => [.. nodes.Select((_, i) => nodes[(int)((group + i) % nodes.Count)])];
        return this with { Replicas = replicas, Groups = [.. Groups.Select(g => g.Nodes.IsEmpty ? g with { Nodes = All(g.Id) } : g)] };
    }

    /// <summary>Sets the replicas of a new cluster, and places each group on some nodes from all over the list of members.</summary>
    internal SystemCatalog WithFirstPlacement(int replicas, Configuration system)
    {
        int members = system.Voters.Count;
        int count = Math.Min(FirstNodes, members);
        GroupRecord Placed(GroupRecord group)
        {
            // Each node comes from another part of the list. The distance from the leader varies, so that the groups of a node have many
            // different leaders.
            int shift = (int)group.Id / members % (members / count);
            IEnumerable<int> followers = Enumerable.Range(1, count - 1).Select(i => (int)group.Id + (i * members / count) + shift);
            IEnumerable<int> positions = followers.Prepend((int)group.Id);
            ImmutableArray<int> nodes = [.. positions.Select(position => system.Voters[position % members])];
            return new GroupRecord(group.Id, nodes.ToImmutableSortedDictionary(node => node, node => group.Founders[node]))
            {
                Nodes = nodes,
            };
        }

        return this with
        {
            Replicas = replicas,
            Groups = [.. Groups.Select(Placed)],
        };
    }

    /// <summary>Adds a move of slots.</summary>
    public SystemCatalog AddMove(SlotMoveOrder move) => this with { Moves = Moves.Add(move) };

    /// <summary>Assigns the slots of the first move to their new group.</summary>
    /// <param name="nowMs">Time in milliseconds since 1970.</param>
    internal SystemCatalog Reassign(ulong nowMs)
    {
        SlotMoveOrder move = Moves[0];
        var map = ImmutableArray.CreateBuilder<SlotRange>();
        for (int slot = 0; slot < SlotHash.Slots; slot++)
        {
            uint group = move.Contains(slot) ? move.To : GroupIn(Map, slot);
            if (map.Count == 0 || map[^1].Group != group)
            {
                map.Add(new SlotRange(slot, group));
            }
        }

        return this with
        {
            Moved = map.ToImmutable(),
            Former = [.. ForgetOldMoves(nowMs).Former, new FormerSlots(move.From, nowMs, move.Slots)],
        };
    }

    /// <summary>Removes the former owners that no repeated write can need any more.</summary>
    public SystemCatalog ForgetOldMoves(ulong nowMs) => this with { Former = Former.RemoveAll(former => former.AtMs + RecentMs <= nowMs) };

    /// <summary>Removes the first move, which is complete.</summary>
    internal SystemCatalog CompleteMove() => this with { Moves = Moves.RemoveAt(0), LastMove = Moves[0].Id };

    /// <summary>
    /// Creates the catalog of a new cluster: <paramref name="shards"/> groups with equal slot ranges, on the system group's
    /// members.
    /// </summary>
    internal static SystemCatalog CreateNew(string name, Configuration system, int shards, StateLimits limits)
    {
        var groups = ImmutableArray.CreateBuilder<GroupRecord>(shards);
        var slots = ImmutableArray.CreateBuilder<SlotRange>(shards);
        var founders = system.Voters.ToImmutableSortedDictionary(node => node, node => system.Incarnations.GetValueOrDefault(node));
        for (int i = 0; i < shards; i++)
        {
            groups.Add(new GroupRecord((uint)(i + 1), founders));
            slots.Add(new SlotRange((int)((long)SlotHash.Slots * i / shards), (uint)(i + 1)));
        }

        return new SystemCatalog
        {
            Name = name,
            ClusterId = system.ClusterId,
            Groups = groups.MoveToImmutable(),
            Slots = slots.MoveToImmutable(),
            Limits = limits,
            IsBalancing = true,
        };
    }

    private static uint GroupIn(ImmutableArray<SlotRange> map, int slot)
    {
        int low = 0;
        int high = map.Length - 1;
        while (low < high)
        {
            int middle = (low + high + 1) / 2;
            (low, high) = map[middle].First <= slot ? (middle, high) : (low, middle - 1);
        }

        return map[low].Group;
    }

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, CatalogJson.Default.SystemCatalog);

    /// <exception cref="CatalogFormatException">The record has a newer format, or is damaged.</exception>
    public static SystemCatalog Decode(ReadOnlySpan<byte> value) =>
        SystemRecord.Decode(Key, value, CatalogJson.Default.SystemCatalog, static c => c.Version);
}
