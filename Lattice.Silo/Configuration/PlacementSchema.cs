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
                "Minutes that a node is down before its groups are copied to other nodes. Needs more nodes than replicas. 0: never."
            ),
            Integer(
                "cluster",
                "split_mb",
                4096,
                0,
                1 << 20,
                "Size on disk in MiB above which a data group is split. While every node stores all data, groups are split only if this "
                    + "key is set, because a split slows transactions down. 0: groups are neither split nor merged automatically."
            ),
            Integer(
                "cluster",
                "move_mb_per_second",
                8,
                1,
                10_000,
                "MiB per second at which a group is copied to another node. A group that lacks a replica is copied at full speed."
            ),
        ];

    public static SettingDefinition Zone =>
        Optional("node", "zone", "Zone of this node, such as its rack or data center. The replicas of a group are spread over the zones.")
            .In("Zone");
}
