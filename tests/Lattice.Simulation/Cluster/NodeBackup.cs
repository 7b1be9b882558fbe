using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.Core.State;

namespace Lattice.Simulation.Cluster;

/// <summary>A backup as <c>lattice backup</c> creates it, and its restore as <c>lattice restore</c> does it.</summary>
internal sealed class NodeBackup
{
    private readonly byte[] _file;

    public NodeBackup(byte[] file) => _file = file;

    public ReadOnlySpan<byte> File => _file;

    /// <summary>Backs up all groups of a running node.</summary>
    public static NodeBackup Take(NodeProcess process)
    {
        List<GroupSnapshot> groups = [.. process.Core.Replicas.OrderBy(r => r.Group).Select(r => r.Loop.State.OpenSnapshot())];
        ulong number = groups.Aggregate(0UL, (sum, group) => sum + group.Metadata.Position.Index);
        var info = new SnapshotFileInfo(number, CreatedMs: 0, process.Machine.Id, process.Core.Identity.ClusterId, "lattice");
        try
        {
            return new NodeBackup([.. SnapshotFileWriter.Parts(info, groups).SelectMany(part => part.ToArray())]);
        }
        finally
        {
            groups.ForEach(group => group.Dispose());
        }
    }

    /// <summary>Replaces all data of a stopped machine.</summary>
    public void Restore(Machine machine)
    {
        machine.Wipe();
        machine.Power.TurnOn();
        string snapshots = Path.Combine(machine.DataDirectory, "snapshots");
        machine.Disk.CreateDirectory(snapshots);
        using IDiskFile file = machine.Disk.Open(Path.Combine(snapshots, SnapshotFile.LatestName), DiskFileMode.Create);
        file.Write(0, _file);
        file.Sync();
        machine.Disk.SyncDirectory(snapshots);
    }
}
