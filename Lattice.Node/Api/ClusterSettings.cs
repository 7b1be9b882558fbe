using Lattice.Core.Catalog;
using Lattice.Node.Balancing;
using Lattice.Node.Settings;
using static Lattice.Node.Settings.SettingDefinition;

namespace Lattice.Silo.Configuration;

/// <summary><c>[cluster]</c></summary>
/// <param name="Name">Name of the cluster, the same on all nodes.</param>
/// <param name="Shards">Number of data groups of a new cluster.</param>
/// <param name="Peers">All nodes, including this one, ordered by id.</param>
public sealed record ClusterSettings(string Name, int Shards, IReadOnlyList<PeerSettings> Peers)
{
    /// <summary>Setting this key has an effect even with the default value.</summary>
    internal const string SplitKey = "cluster.split_mb";

    /// <summary>
    /// How long all nodes must run a newer version before the upgrade is finalized, which makes a downgrade impossible. Zero:
    /// only an operator finalizes it.
    /// </summary>
    public TimeSpan FinalizeUpgradeAfter { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Nodes that store each data group of a new cluster; 0: all.</summary>
    public int Replicas { get; init; }

    /// <summary>How long a node is down before its groups are copied to other nodes. Zero: they never are.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Size on disk above which a data group is split. 0: groups are neither split nor merged automatically. Unless it is set, groups are
    /// split only in a cluster with more nodes than <see cref="Replicas"/>, at 4 GiB.
    /// </summary>
    public long SplitBytes
    {
        get => GivenSplitBytes ?? SplitPlanner.DefaultSplitBytes;
        init => GivenSplitBytes = value;
    }

    /// <summary>Rate at which a group that has all its replicas is copied to another node.</summary>
    public long MoveBytesPerSecond { get; init; } = 8 << 20;

    /// <summary>Null if <see cref="SplitBytes"/> has not been set.</summary>
    internal long? GivenSplitBytes { get; init; }

    internal static IEnumerable<SettingDefinition> Schema =>
        [
            Text("cluster", "name", "lattice", "Name of the cluster. Must be the same on all nodes."),
            Integer(
                "cluster",
                "shards",
                1,
                1,
                SystemCatalog.MaxGroups,
                "Number of data groups that a new cluster starts with. To change it later, use 'lattice admin split' and 'merge'. "
                    + "One group is fastest, unless the machine of its leader is the bottleneck."
            ),
            Integer(
                "cluster",
                "replicas",
                0,
                0,
                7,
                "Number of nodes that store each data group of a new cluster: 3, 5 or 7. 0: every node stores every group. To "
                    + "change it later, use 'lattice admin rebalance --replicas'."
            ),
            Integer(
                "cluster",
                "replace_after_minutes",
                10,
                0,
                10_080,
                "Minutes for which a node may be down before the cluster copies its groups to other nodes. Works only if the "
                    + "cluster has more nodes than replicas. 0: never copy them."
            ),
            Integer(
                "cluster",
                "split_mb",
                4096,
                0,
                1 << 20,
                "Size on disk in MiB above which a data group is split automatically. If every node stores every group, the "
                    + "default does not apply: groups are then split only if you set this key, because a split makes transactions "
                    + "slower. 0: never split or merge automatically."
            ),
            Integer(
                "cluster",
                "move_mb_per_second",
                8,
                1,
                10_000,
                "Rate in MiB/s at which a group is copied when it moves to another node. The limit does not apply if the group "
                    + "has too few replicas."
            ),
            Integer(
                    "cluster",
                    "finalize_upgrade_hours",
                    24,
                    0,
                    8760,
                    "Hours for which all nodes must have run a newer version before the cluster enables that version's features. "
                        + "After that, a downgrade is impossible. 0: wait for 'lattice admin finalize-upgrade'."
                )
                .In("Cluster.FinalizeUpgradeAfter"),
        ];
}
