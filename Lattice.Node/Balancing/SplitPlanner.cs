using Lattice.Core.Catalog;

namespace Lattice.Node.Balancing;

/// <summary>A group that is to be split or merged.</summary>
/// <param name="Group">The group.</param>
/// <param name="Into">The group into which it is merged; 0: it is split.</param>
/// <param name="Reason">The reason, for operators.</param>
internal sealed record SplitDecision(uint Group, uint Into, string Reason);

/// <summary>Decides when groups are split and merged. Each further group costs throughput, so there are as few as possible.</summary>
/// <param name="usage">The cluster, with a balanced placement.</param>
/// <param name="givenSplitBytes">Size above which a group is split; null if the operator has not set one.</param>
/// <param name="nowMs">Time in milliseconds since 1970.</param>
internal sealed class SplitPlanner(ClusterUsage usage, long? givenSplitBytes, ulong nowMs)
{
    /// <summary>Size above which a group is split in a cluster with more nodes than replicas, unless the operator has set one.</summary>
    public const long DefaultSplitBytes = 4L << 30;

    private const double BusyCore = 0.8;
    private const double IdleCore = 0.05;

    // The history of watches, sessions and replaced values count towards a group's size, but do not move with its slots.
    private const long BytesBesideRecords = 128 << 20;
    private const int UsualSkew = 4;

    // More groups do not even out the nodes: unequal zones are the cause then.
    private const int GroupsPerNode = 4;

    // The load is a mean over time. After a split, it describes the former group for a while.
    private const ulong SettleMs = 5 * 60 * 1000;

    private readonly GroupRecord[] _groups = [.. usage.Catalog.Groups.Where(g => usage.SlotsOf(g.Id) > 0)];

    // A group with a replica on a missing member is left as it is.
    private IEnumerable<GroupRecord> Complete => _groups.Where(g => !usage.IsDegraded(g.Id));

    private long SplitBytes => givenSplitBytes ?? DefaultSplitBytes;

    private int Replicas => usage.Catalog.Replicas == 0 ? usage.Nodes.Count : Math.Min(usage.Catalog.Replicas, usage.Nodes.Count);

    // While every node stores every group, a split adds no capacity, and makes transactions over both halves far slower.
    private bool MaySplit => givenSplitBytes is not null || Replicas < usage.Nodes.Count;

    // Merged groups are half as large at most, so a merge is never undone by the next split.
    private long SmallestSplit => SplitBytes / 64;

    private bool IsLoadSettled => !usage.Catalog.Former.Any(move => move.AtMs + SettleMs > nowMs && usage.SlotsOf(move.From) > 0);

    private IEnumerable<uint> Splittable =>
        MaySplit && _groups.Length < SystemCatalog.MaxGroups ? Complete.Select(g => g.Id).Where(g => usage.SlotsOf(g) > 1) : [];

    /// <summary>Returns the next split or merge; null if none is due, or the sizes after the last one are not known yet.</summary>
    public SplitDecision? Next() => usage.IsShrinking ? null : SplitBySize() ?? (IsLoadSettled ? SplitByLoad() ?? Merge() : null);

    private SplitDecision? SplitBySize()
    {
        uint largest = Splittable.OrderByDescending(usage.BytesOf).FirstOrDefault(WouldShrink);
        long bytes = largest == 0 ? 0 : usage.BytesOf(largest);
        if (bytes > SplitBytes)
        {
            return new SplitDecision(largest, 0, $"it has {bytes >> 20} MiB, and split_mb is {SplitBytes >> 20}");
        }

        // Groups that cannot move, rather than too few groups, may be the cause of a difference.
        bool mayAddGroups = _groups.Length < GroupsPerNode * usage.Nodes.Count && Complete.Count() == _groups.Length;
        return bytes > SmallestSplit && mayAddGroups && PlacementPlanner.IsUneven(usage)
            ? new SplitDecision(largest, 0, $"too few groups to spread the data over {usage.Nodes.Count} nodes")
            : null;
    }

    /// <summary>A small group with far more bytes a slot than the others consists of what a split leaves behind.</summary>
    private bool WouldShrink(uint group)
    {
        if (usage.BytesOf(group) > BytesBesideRecords)
        {
            return true;
        }

        double[] others = [.. _groups.Where(g => g.Id != group).Select(g => BytesPerSlot(g.Id)).Order()];
        return others.Length == 0 || BytesPerSlot(group) <= UsualSkew * others[(others.Length - 1) / 2];
    }

    private double BytesPerSlot(uint group) => (double)usage.BytesOf(group) / usage.SlotsOf(group);

    private SplitDecision? SplitByLoad()
    {
        // Every replica of a busy group needs a thread. Without free threads, a split only adds work.
        int active = _groups.Count(g => usage.BusyOf(g.Id) > IdleCore);
        uint busiest = Splittable.OrderByDescending(usage.BusyOf).FirstOrDefault();
        return busiest != 0 && usage.BusyOf(busiest) > BusyCore && (active + 1) * Replicas <= usage.Nodes.Sum(node => node.Workers)
            ? new SplitDecision(busiest, 0, $"its leader uses {(int)(100 * usage.BusyOf(busiest))} % of a core")
            : null;
    }

    private SplitDecision? Merge()
    {
        List<GroupRecord> idle = [.. Complete.Where(g => usage.BusyOf(g.Id) < IdleCore).OrderBy(g => usage.BytesOf(g.Id))];
        return
            idle.Find(g => g.IsAutomatic) is { } source
            && idle.Find(g => g.Id != source.Id) is { } target
            && usage.BytesOf(source.Id) + usage.BytesOf(target.Id) is var bytes
            && bytes < SmallestSplit / 2
            ? new SplitDecision(source.Id, target.Id, $"both are idle, and have {bytes >> 20} MiB together")
            : null;
    }
}
