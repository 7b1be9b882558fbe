using Lattice.Core.Commands;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Startup;

/// <summary>
/// A snapshot file that an operator copied into an empty node. The node's state starts from it, so the leaders only send later
/// changes. The node gets no vote from it: it joins like any node that lost its log.
/// </summary>
internal sealed class SnapshotSeed
{
    private readonly NodeDevices _devices;
    private readonly string _path;

    private SnapshotSeed(NodeDevices devices, string path, SnapshotFileInfo info) => (_devices, _path, Info) = (devices, path, info);

    public SnapshotFileInfo Info { get; }

    /// <summary>Finds and verifies the node's <c>latest.snap</c>; null: there is none.</summary>
    /// <exception cref="SnapshotCorruptException">The file is damaged. Nothing was changed.</exception>
    /// <exception cref="NodeStartException">The file belongs to another cluster.</exception>
    public static SnapshotSeed? Find(NodeCoreOptions options, NodeDevices devices, ulong clusterId)
    {
        string latest = Path.Combine(options.DataDirectory, "snapshots", SnapshotFile.LatestName);
        if (!devices.Disk.Exists(latest))
        {
            return null;
        }

        SnapshotFileInfo info = SnapshotFile.Verify(Open(devices, latest, "checks its snapshot file"), latest);
        if (info.ClusterName != options.ClusterName || (clusterId != 0 && info.ClusterId != clusterId))
        {
            throw new NodeStartException(
                $"The snapshot {latest} is of the cluster '{info.ClusterName}' ({info.ClusterId:x16}), but node {options.Node} belongs to "
                    + $"'{options.ClusterName}'{(clusterId == 0 ? "" : $" ({clusterId:x16})")}. "
                    + "Copy the file from a node of this cluster, or delete it: the other nodes then send all data. Nothing was changed."
            );
        }

        return new SnapshotSeed(devices, latest, info);
    }

    /// <summary>Installs the snapshot durably in an empty engine.</summary>
    public void Install(IStateEngine engine)
    {
        using SnapshotFileReader reader = SnapshotFile.Open(Open(_devices, _path, "loads its snapshot file"), _path);

        // A replica without entries has no state to install.
        foreach (SnapshotSection section in reader.Sections.Where(section => section.Position.Index > 0))
        {
            var state = new StateMachine(engine, section.Group, new StateLimits(), new RecordCache(0));
            using SnapshotInstaller installer = state.BeginInstall(reader.ReadMetadata(section));
            foreach (ReadOnlyMemory<byte> block in reader.Blocks(section))
            {
                installer.Add(block);
            }

            installer.Complete();
        }

        engine.Flush();
    }

    private static ObservedFile Open(NodeDevices devices, string path, string step)
    {
        long bytes = 0;
        return new ObservedFile(devices.Disk.Open(path, DiskFileMode.Read), read => devices.Progress?.Invoke(step, bytes += read));
    }
}
