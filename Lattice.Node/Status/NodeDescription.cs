using System.Globalization;
using System.Security.Cryptography;
using Lattice.Core.Commands;
using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Startup;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Protocol;

namespace Lattice.Node.Status;

/// <summary>Describes this node in divergence reports.</summary>
internal sealed class NodeDescription(NodeInfo node, ReplicaHost host, TimeProvider time)
{
    // Their settings can explain a difference between replicas, and none of them is secret.
    private static readonly string[] ReportedSections = ["performance", "consensus", "storage", "verification", "limits"];

    /// <summary>
    /// Hash of the ids that the compiler derives from the content of the node's assemblies and of the runtime. The binary's file does not
    /// serve: it takes seconds to read on a busy machine, an upgrade may have replaced it, and an application has only a launcher.
    /// </summary>
    public static string Build { get; } =
        Convert.ToHexStringLower(
            SHA256.HashData([
                .. new[] { typeof(NodeDescription), typeof(ReplicaHost), typeof(WireReader), typeof(object) }.SelectMany(type =>
                    type.Module.ModuleVersionId.ToByteArray()
                ),
            ])
        );

    public ReportedNode Get() => Of(node, host.Catalog.Limits, time.GetUtcNow());

    /// <summary>Describes a node.</summary>
    public static ReportedNode Of(NodeInfo node, StateLimits? limits, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new ReportedNode
        {
            Node = node.Node,
            Version = node.Version,
            Build = Build,
            LimitsHash = limits is null ? null : FormatVersions.HashOf(limits),
            Settings = Describe(node.Settings),
            Formats = FormatVersions.All,
            UptimeSeconds = Math.Max(0, (long)(now - node.StartedAt).TotalSeconds),
        };
    }

    /// <summary>Returns the reported settings by their full names.</summary>
    public static Dictionary<string, string> Describe(NodeSettings settings) =>
        SettingsSchema
            .All.Where(setting => ReportedSections.Contains(setting.Section) && setting.Name != "storage.data_dir")
            .ToDictionary(
                setting => setting.Name,
                setting => Convert.ToString(SettingBinding.ValueOf(setting, settings), CultureInfo.InvariantCulture)!,
                StringComparer.Ordinal
            );
}
