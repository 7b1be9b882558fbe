using Lattice.Simulation.Faults;

namespace Lattice.NodeSimulation.Operators;

/// <summary>
/// Restores of one node while the others run: from any backup of the cluster's past, of a history that it has left, or of another
/// cluster.
/// </summary>
internal sealed class NodeRestores(BackupShelf shelf)
{
    public IEnumerable<Fault> Faults =>
        [new("a node is restored", Restore), new("a node gets the backup of another cluster", RestoreForeign)];

    private static Healing? RestoreForeign(SimulatedCluster cluster, SeededRandom random) =>
        Stop(cluster, random.Pick(cluster.Machines), isBad: true, source: "the backup of another cluster", ForeignBackup.Instance.Restore);

    private static Healing? Stop(SimulatedCluster cluster, Machine machine, bool isBad, string source, Action<Machine> restore)
    {
        if (machine.Disk.ReadFailure > 0 || cluster.Machines.Any(m => m.IsStranger) || !Losses.MayLose(cluster, machine))
        {
            return null;
        }

        cluster.ProcessDied(machine, $"stopped to restore {source}");
        restore(machine);
        machine.IsStranger = isBad;
        return Healing.None;
    }

    private Healing? Restore(SimulatedCluster cluster, SeededRandom random)
    {
        if (shelf.All.Count == 0)
        {
            return null;
        }

        Backup backup = random.Pick(shelf.All);
        Machine machine = backup.Manifest.IsOfCluster ? random.Pick(cluster.Machines) : cluster[backup.Manifest.Node];
        return Stop(cluster, machine, isBad: backup.History != shelf.History, source: backup.ToString(), stopped =>
            backup.RestoreTo(stopped)
        );
    }
}
