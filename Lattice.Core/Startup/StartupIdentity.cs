using System.Globalization;
using Lattice.Core.Disk;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;

namespace Lattice.Core.Startup;

/// <summary>
/// Identity of a starting node. It is stored outside of <c>wal/</c>, and a marker in the log directory contains the incarnation
/// that wrote the log. If the marker is missing, or a member has no segment, the log is lost, including all votes and
/// acknowledgements. The node then starts with a new incarnation, which has no vote until it has caught up.
/// </summary>
/// <param name="Identity">The identity, already durable.</param>
/// <param name="MayBootstrap">Whether the node never joined a cluster, and may therefore bootstrap one.</param>
internal sealed record StartupIdentity(NodeIdentity Identity, bool MayBootstrap)
{
    private const string Marker = "incarnation";

    public static string LogDirectory(NodeCoreOptions options) => Path.Combine(options.DataDirectory, "wal");

    public static StartupIdentity Determine(NodeCoreOptions options, NodeDevices devices)
    {
        IDisk disk = devices.Disk;
        string logDirectory = LogDirectory(options);
        disk.CreateDirectory(options.DataDirectory);
        disk.CreateDirectory(logDirectory);

        // An earlier process may have created files without syncing their directory. They must not disappear after the next
        // crash.
        disk.SyncDirectory(options.DataDirectory);
        disk.SyncDirectory(logDirectory);
        NodeIdentity? found = NodeIdentity.Load(disk, options.DataDirectory);
        bool hasSegments = disk.List(logDirectory).Any(name => name.EndsWith(".wal", StringComparison.Ordinal));
        if (found is null)
        {
            return hasSegments
                ? throw new NodeStartException(
                    $"The data directory {options.DataDirectory} contains a log but no file 'identity', "
                        + "so the owner of the log is unknown. "
                        + $"{Remedies.TakeDataFromOthers} Nothing was changed."
                )
                : New(options, devices, clusterId: 0, isFresh: true);
        }

        if (found.Node != options.Node)
        {
            throw new NodeStartException(
                $"The data directory {options.DataDirectory} belongs to node {found.Node}, not to node {options.Node}. "
                    + $"Start node {found.Node} with it, or set [storage] data_dir of node {options.Node} to its own directory. "
                    + "Nothing was changed."
            );
        }

        if (found.ClusterName.Length > 0 && !string.Equals(found.ClusterName, options.ClusterName, StringComparison.Ordinal))
        {
            throw new NodeStartException(
                $"The data directory {options.DataDirectory} belongs to the cluster '{found.ClusterName}', "
                    + $"but the configuration file says [cluster] name = \"{options.ClusterName}\". "
                    + "Correct the name or use another data directory. Nothing was changed."
            );
        }

        FeatureLevelException.ThrowIfNewer(options.Node, found.Level, options.Levels);

        ulong? logOf = ReadMarker(disk, logDirectory);
        if (logOf == found.Incarnation && (hasSegments || found.ClusterId == 0))
        {
            return new StartupIdentity(found, found.ClusterId == 0);
        }

        if (hasSegments)
        {
            throw new NodeStartException(
                $"The log in {logDirectory} does not belong to this node's current incarnation "
                    + $"({found.Incarnation:x16}; the log has {logOf?.ToString("x16", CultureInfo.InvariantCulture) ?? "none"}): "
                    + "it was copied here, or belongs to an earlier incarnation. "
                    + $"{Remedies.TakeDataFromOthers} Nothing was changed."
            );
        }

        return New(options, devices, found.ClusterId, isFresh: false);
    }

    /// <summary>Notes which incarnation writes the log.</summary>
    public static void MarkLog(NodeCoreOptions options, IDisk disk, ulong incarnation)
    {
        disk.CreateDirectory(LogDirectory(options));
        disk.ReplaceText(Path.Combine(LogDirectory(options), Marker), incarnation.ToString("x16", CultureInfo.InvariantCulture));
    }

    private static StartupIdentity New(NodeCoreOptions options, NodeDevices devices, ulong clusterId, bool isFresh)
    {
        SnapshotSeed? seed = SnapshotSeed.Find(options, devices, clusterId);

        // Existing state may contain entries of the lost log that were never committed, or an incomplete earlier seed, so it is
        // deleted. The files are deleted before the engine opens them, because they may be damaged.
        foreach (string name in devices.Disk.List(options.StateDirectory))
        {
            devices.Disk.Delete(Path.Combine(options.StateDirectory, name));
        }

        Clear(devices.Engine.Value);
        seed?.Install(devices.Engine.Value);
        ulong incarnation = NodeIdentity.NewIncarnation(devices.Time, devices.Random);
        var identity = new NodeIdentity
        {
            Node = options.Node,
            Incarnation = incarnation,
            ClusterId = seed?.Info.ClusterId ?? clusterId,
        };

        // The marker is written first: an identity without a marker would mean a lost log after a crash at this point.
        MarkLog(options, devices.Disk, incarnation);
        identity.Save(devices.Disk, options.DataDirectory);
        return new StartupIdentity(identity, MayBootstrap: isFresh && seed is null);
    }

    private static void Clear(IStateEngine engine)
    {
        using StateBatch batch = engine.CreateBatch();
        batch.DeleteRange([], [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF]);
        engine.Write(batch);
        engine.Flush();
    }

    private static ulong? ReadMarker(IDisk disk, string directory) =>
        disk.ReadText(Path.Combine(directory, Marker), maxBytes: 17) is { Length: 16 } text
        && ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong value)
            ? value
            : null;
}

/// <summary>A node cannot start or continue. The message contains the cause, its consequence and the remedy.</summary>
public sealed class NodeStartException(string message, Exception? inner = null) : Exception(message, inner);
