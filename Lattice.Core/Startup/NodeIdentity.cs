using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Lattice.Core.Disk;

namespace Lattice.Core.Startup;

/// <summary>
/// Identity of a replica: the file <c>identity</c> in the data directory. It is separate from the log and the snapshots. So a
/// node whose log was lost or restored knows that it may have forgotten votes and acknowledgements. The file is readable text;
/// its last line is a checksum that detects edits.
/// </summary>
public sealed record NodeIdentity
{
    public const string FileName = "identity";

    private const int Version = 1;
    private const int MaxBytes = 32 << 10;
    private const string ChecksumKey = "checksum";

    /// <summary>Node id, from 1.</summary>
    public required int Node { get; init; }

    /// <summary>A new random number whenever the node starts without its previous log.</summary>
    public required ulong Incarnation { get; init; }

    /// <summary>Id of the node's cluster; 0 if it never joined one.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>Name of the cluster; empty if the node never joined one, or if an older version wrote the file.</summary>
    internal string ClusterName { get; init; } = "";

    /// <summary>The cluster's last known feature level; 0: unknown.</summary>
    internal int Level { get; init; }

    /// <summary>Id of the history that the node's data belongs to; 0: none.</summary>
    internal ulong History { get; init; }

    /// <summary>Replicas that this incarnation has deleted.</summary>
    internal ReplicaGenerations Generations { get; init; } = ReplicaGenerations.None;

    /// <summary>Incarnation of the node's replica of a group.</summary>
    public ulong IncarnationIn(uint group) => Incarnation + Generations.Of(group);

    /// <summary>Whether the node never joined a cluster. Only then may it bootstrap one, or vote for nodes that do.</summary>
    public bool MayBootstrap => ClusterId == 0;

    /// <summary>Returns a number that is higher than those of the node's earlier incarnations, unless its clock was set back.</summary>
    public static ulong NewIncarnation(TimeProvider time, Random random) =>
        ((ulong)time.GetUtcNow().ToUnixTimeMilliseconds() << 16) | (uint)random.Next(1, 1 << 16);

    /// <summary>Reads the identity in a data directory; null: the node has never run there.</summary>
    /// <exception cref="NodeIdentityException">The file is damaged, or has a newer version.</exception>
    public static NodeIdentity? Load(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, FileName);
        return disk.ReadText(path, MaxBytes) is { } text ? Parse(path, text) : null;
    }

    /// <summary>Writes the identity durably and atomically.</summary>
    internal void Save(IDisk disk, string directory) => disk.ReplaceText(Path.Combine(directory, FileName), Format());

    private string Format()
    {
        string text = string.Create(
            CultureInfo.InvariantCulture,
            $"# Identity of this Lattice node. Do not edit, copy to another node or delete.\n"
                + $"version={Version}\nnode={Node}\nincarnation={Incarnation:x16}\ncluster={ClusterId:x16}\n"
                + $"name={ClusterName}\nlevel={Level}\n"
        );
        text += History == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"history={History:x16}\n");
        text += Generations == ReplicaGenerations.None ? "" : $"generations={Generations}\n";
        return string.Create(CultureInfo.InvariantCulture, $"{text}{ChecksumKey}={Checksum(text):x16}\n");
    }

    private static NodeIdentity Parse(string path, string text)
    {
        int end = text.LastIndexOf(ChecksumKey + "=", StringComparison.Ordinal);
        if (
            end < 0
            || !TryParseHex(text.AsSpan(end + ChecksumKey.Length + 1).TrimEnd('\n'), out ulong checksum)
            || checksum != Checksum(text[..end])
        )
        {
            throw new NodeIdentityException(path, "it is damaged or was edited.");
        }

        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in text[..end].Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            int equals = line.IndexOf('=', StringComparison.Ordinal);
            if (line[0] != '#' && equals > 0)
            {
                values[line[..equals]] = line[(equals + 1)..];
            }
        }

        if (
            !values.TryGetValue("version", out string? version)
            || !int.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            || number < 1
        )
        {
            throw new NodeIdentityException(path, "it contains no version.");
        }

        if (number > Version)
        {
            throw new NodeIdentityException(
                path,
                $"it has version {number} and this version of Lattice reads up to {Version}. "
                    + "Start the version of Lattice that last ran here, or a newer one."
            );
        }

        if (
            !values.TryGetValue("node", out string? node)
            || !int.TryParse(node, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
            || !values.TryGetValue("incarnation", out string? incarnation)
            || !TryParseHex(incarnation, out ulong inc)
            || !values.TryGetValue("cluster", out string? cluster)
            || !TryParseHex(cluster, out ulong clusterId)
            || !int.TryParse(values.GetValueOrDefault("level", "0"), NumberStyles.None, CultureInfo.InvariantCulture, out int level)
            || !TryParseHex(values.GetValueOrDefault("history", "0"), out ulong history)
            || ReplicaGenerations.TryParse(values.GetValueOrDefault("generations", "")) is not { } generations
        )
        {
            throw new NodeIdentityException(path, "a value is missing or malformed.");
        }

        return new NodeIdentity
        {
            Node = id,
            Incarnation = inc,
            ClusterId = clusterId,
            ClusterName = values.GetValueOrDefault("name", ""),
            Level = level,
            History = history,
            Generations = generations,
        };
    }

    private static bool TryParseHex(ReadOnlySpan<char> text, out ulong value) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out value);

    private static ulong Checksum(string text) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));
}

/// <summary>The identity file of a node cannot be used.</summary>
public sealed class NodeIdentityException : IOException
{
    internal NodeIdentityException(string file, string what)
        : base(
            $"The identity file {file} cannot be used: {what} "
                + "Without it, the node's earlier votes and acknowledgements are unknown, so the node does not start. Nothing was changed. "
                + $"Restore the file from a backup of the same node. {Remedies.TakeDataFromOthers}"
        )
    {
        File = file;
        What = what;
    }

    internal string File { get; }

    /// <summary>Why the file cannot be used.</summary>
    internal string What { get; }
}
