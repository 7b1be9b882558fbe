using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Upgrade;

namespace Lattice.Core.Startup;

/// <summary>Versions and limits that must be the same on all nodes, because they affect the state. Shown in reports.</summary>
public static class FormatVersions
{
    /// <summary>Versions of the formats that this binary writes, by name.</summary>
    public static IReadOnlyDictionary<string, int> All { get; } =
        new SortedDictionary<string, int>(StringComparer.Ordinal)
        {
            ["configuration"] = ConfigurationCodec.Version,
            ["entry"] = FeatureLevels.Newest,
            ["frame"] = FrameCodec.Version,
            ["log"] = (int)SegmentHeader.Version,
            ["message"] = MessageCodec.Version,
            ["snapshot"] = SnapshotFileFormat.Version,
            ["state"] = GroupMeta.Version,
        };

    /// <summary>Hash of the state machines' limits, in hexadecimal.</summary>
    public static string HashOf(StateLimits limits)
    {
        ArgumentNullException.ThrowIfNull(limits);

        // The text of a record contains all properties, including future ones.
        return XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(limits.ToString())).ToString("x16", CultureInfo.InvariantCulture);
    }
}
