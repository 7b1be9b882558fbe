using Lattice.Archive.Backups;
using Lattice.Core.Startup;
using Lattice.Simulation.Faults;

namespace Lattice.NodeSimulation.Operators;

/// <summary>
/// Restores of one node while the others run: from any backup of the cluster's past, of a history that it has left, or of another
/// cluster. After an interrupted restore, the node starts with whatever it has, or else the operator repeats the command.
/// </summary>
internal sealed class NodeRestores(BackupShelf shelf, BackupFile foreign, RestoreCommand command)
{
    public IEnumerable<Fault> Faults =>
        [new("a node is restored", Restore), new("a node gets the backup of another cluster", RestoreForeign)];

    private static bool HasFaultyDisk(Machine machine) => machine.Disk is not { Capacity: long.MaxValue, ReadFailure: 0 };

    private Healing? RestoreForeign(SimulatedCluster cluster, SeededRandom random) =>
        Restore(cluster, random.Pick(cluster.Machines), isBad: true, "the backup of another cluster", foreign);

    private Healing? Restore(SimulatedCluster cluster, SeededRandom random)
    {
        if (shelf.All.Count == 0)
        {
            return null;
        }

        Backup backup = random.Pick(shelf.All);
        Machine machine = backup.Manifest.IsOfCluster ? random.Pick(cluster.Machines) : cluster[backup.Manifest.Node];
        return Restore(cluster, machine, isBad: backup.History != shelf.History, backup.ToString(), backup.File);
    }

    private Healing? Restore(SimulatedCluster cluster, Machine machine, bool isBad, string source, BackupFile backup)
    {
        if (HasFaultyDisk(machine) || cluster.Machines.Any(m => m.IsStranger) || !Losses.MayLose(cluster, machine))
        {
            return null;
        }

        cluster.ProcessDied(machine, $"stopped to restore {source}");
        bool isReplaced = command.TryRun(machine, backup, force: isBad).IsReplaced;
        if (!isReplaced && machine.Disk.Find(Path.Combine(machine.DataDirectory, NodeIdentity.FileName)) is null)
        {
            command.Run(machine, backup, force: isBad);
            isReplaced = true;
        }

        machine.IsStranger = isBad && isReplaced;
        return Healing.None;
    }
}
