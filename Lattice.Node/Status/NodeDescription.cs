using System.Security.Cryptography;
using Lattice.Core.Commands;
using Lattice.Core.Divergences;
using Lattice.Core.Hosting;
using Lattice.Core.Startup;
using Lattice.Node.Hosting;

namespace Lattice.Node.Status;

/// <summary>Describes this node in divergence reports.</summary>
internal sealed class NodeDescription(NodeInfo node, ReplicaHost host, TimeProvider time)
{
    // Computed on demand because the binary is large.
    private static readonly Lazy<string> Binary = new(HashBinary);

    /// <summary>SHA-256 of the binary in hexadecimal; empty if unknown. The first access reads the whole binary.</summary>
    public static string Build => Binary.Value;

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
            Settings = node.Settings,
            Formats = FormatVersions.All,
            UptimeSeconds = Math.Max(0, (long)(now - node.StartedAt).TotalSeconds),
        };
    }

    private static string HashBinary()
    {
        if (Environment.ProcessPath is not { } binary)
        {
            return "";
        }

        try
        {
            using FileStream file = File.OpenRead(binary);
            return Convert.ToHexStringLower(SHA256.HashData(file));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The report must be written regardless: it keeps a diverged node from starting.
            return "";
        }
    }
}
