using static Lattice.Silo.Configuration.SettingsSchema;

namespace Lattice.Silo.Configuration;

/// <summary>Definitions of the keys that decide where groups are stored.</summary>
internal static class PlacementSchema
{
    /// <summary>Setting this key has an effect even with the default value.</summary>
    public const string SplitKey = "cluster.split_mb";

    public static IEnumerable<SettingDefinition> Cluster =>
        [
            Integer(
                "cluster",
                "replicas",
                0,
                0,
                7,
                "Nodes that store each data group of a new cluster: 3, 5 or 7. 0: all nodes. Later, "
                    + "'lattice admin rebalance --replicas' changes it."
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
        ];

    public static SettingDefinition Zone =>
        Optional("node", "zone", "Zone of this node, such as its rack or data center. The replicas of a group are spread over the zones.")
            .In("Zone");
}
