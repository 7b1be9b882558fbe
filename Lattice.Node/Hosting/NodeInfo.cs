using System.Globalization;

namespace Lattice.Node.Hosting;

/// <summary>Configuration of this node. Immutable.</summary>
internal sealed record NodeInfo
{
    private const string SiloPrefix = "node-";

    public required int Node { get; init; }

    public required string ClusterName { get; init; }

    /// <summary>Silo address (host:port) of each configured node, by node id.</summary>
    public required IReadOnlyDictionary<int, string> Addresses { get; init; }

    /// <summary>Client address, host:port.</summary>
    public string Gateway { get; init; } = "";

    /// <summary>Zone of the node; empty if it has none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Threads that run the node's groups.</summary>
    public int Workers { get; init; } = 1;

    /// <summary>Size of the messages that may wait for all peers together.</summary>
    public long OutboxBytes { get; init; } = 128 << 20;

    /// <summary>Time after which the groups of a node that is down move to other nodes; zero: never.</summary>
    public TimeSpan ReplaceAfter { get; init; }

    /// <summary>Size above which a group is split; null: not set by the operator; 0: no automatic splits and merges.</summary>
    public long? SplitBytes { get; init; } = 0;

    public required string Version { get; init; }

    public required string DataDirectory { get; init; }

    /// <summary>Whether writes are synced to disk before they are acknowledged.</summary>
    public required bool SyncOnWrite { get; init; }

    /// <summary>Whether operators may inject faults (<c>[verification] allow_drills</c>).</summary>
    public bool AllowDrills { get; init; }

    /// <summary>Settings that can explain a difference between replicas, by full name.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Address of the node's web page, host:port; empty if it has none.</summary>
    public string PageAddress { get; init; } = "";

    /// <summary>Null: the node's configuration names no archive.</summary>
    public ArchivePolicy? Archive { get; init; }

    /// <summary>The settings of <c>[security]</c> that are on, named as in <see cref="Protection"/>.</summary>
    public IReadOnlyList<string> Protections { get; init; } = [];

    /// <summary>Whether the node may run without a protection that its cluster requires (<c>[security] allow_downgrade</c>).</summary>
    public bool AllowsDowngrade { get; init; }

    /// <summary>Whether the metrics have the name and usage of each token (<c>[metrics] show_tokens</c>).</summary>
    public bool ShowsTokensInMetrics { get; init; } = true;

    /// <summary>Start time of the process.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>Returns the silo name of a node, which links Orleans' membership to the configuration.</summary>
    public static string SiloName(int node) => $"{SiloPrefix}{node}";

    /// <summary>Returns whether a silo name is that of a node.</summary>
    public static bool IsNode(string siloName) => TryParse(siloName, out _);

    /// <summary>Parses the node id from a silo name.</summary>
    internal static bool TryParse(string siloName, out int node)
    {
        node = 0;
        return siloName.StartsWith(SiloPrefix, StringComparison.Ordinal)
            && int.TryParse(siloName.AsSpan(SiloPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out node);
    }
}
