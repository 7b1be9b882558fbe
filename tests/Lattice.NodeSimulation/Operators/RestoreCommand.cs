using Lattice.Archive.Backups;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Node.LifeCycle;
using Lattice.Node.Withdrawals;
using Lattice.NodeSimulation.Nodes;
using Lattice.Simulation.Disk;

namespace Lattice.NodeSimulation.Operators;

/// <summary><c>lattice restore</c> on a stopped node. It is killed, or loses its power, at any operation of the disk.</summary>
internal sealed class RestoreCommand(Silos silos, SeededRandom random)
{
    // More than the disk operations of a restore.
    private const int MostOperations = 90;

    /// <summary>What the command has read in the archive; null: nothing.</summary>
    public ArchivedWithdrawals? Archived { get; init; }

    /// <summary>Repeats the command until it reports success.</summary>
    public void Run(Machine machine, BackupFile backup, bool force = false)
    {
        while (!TryRun(machine, backup, force).IsDone)
        {
            silos.Cluster.Coverage.Count("life cycle: restores repeated");
        }
    }

    /// <summary>Runs the command once, and checks what it leaves.</summary>
    /// <returns>Whether it has reported success, and whether the node has lost its former data.</returns>
    public (bool IsDone, bool IsReplaced) TryRun(Machine machine, BackupFile backup, bool force = false)
    {
        SimulatedDisk disk = machine.Disk;
        string identityPath = Path.Combine(machine.DataDirectory, NodeIdentity.FileName);
        FileContent? identity = disk.Find(identityPath);
        FileContent[] formerIdentities = FindIdentities(machine);
        disk.Tree.CanExchange = random.Chance(0.6);
        bool isDone = StoppedNode.Run(silos, machine, random, lifeCycle => RunWithPowerCut(machine, lifeCycle, backup, force));
        silos.Cluster.Coverage.Count($"life cycle: restores {(isDone ? "done" : "interrupted")}");
        if (formerIdentities.Except(FindIdentities(machine)).Any())
        {
            throw new SimulationFailure($"A restore has deleted the former data of node {machine.Id}.");
        }

        bool isReplaced = disk.Find(identityPath) is null;
        string snapshots = Path.Combine(machine.DataDirectory, "snapshots");
        bool hasSnapshot = disk.Find(Path.Combine(snapshots, SnapshotFile.LatestName)) is not null;
        if (identity is not null && isReplaced && disk.FilesBelow(snapshots).Any(path => disk.Find(path)!.Dirty))
        {
            throw new SimulationFailure($"A restore has replaced the data of node {machine.Id} by a snapshot file that is not durable.");
        }

        if (isDone && !(isReplaced && hasSnapshot))
        {
            throw new SimulationFailure($"A restore of node {machine.Id} has reported success, and a power failure has undone it.");
        }

        if (isReplaced && !hasSnapshot && identity is not null)
        {
            RequireRefusal(machine);
        }

        if (isDone)
        {
            DeleteFormerData(machine);
        }

        return (isDone, isReplaced && hasSnapshot);
    }

    /// <summary>Finds the identity file of the data directory, and those that interrupted restores have left beside it.</summary>
    private static FileContent[] FindIdentities(Machine machine) =>
        [
            .. machine
                .Disk.FilesBelow(machine.DataDirectory)
                .Where(path => Path.GetFileName(path) == NodeIdentity.FileName)
                .Select(path => machine.Disk.Find(path)!),
        ];

    private static void DeleteFormerData(Machine machine)
    {
        foreach (string name in machine.Disk.Tree.List("/").Where(name => name.Contains(".before-restore-", StringComparison.Ordinal)))
        {
            machine.Disk.Tree.Delete($"/{name}");
        }
    }

    private void RunWithPowerCut(Machine machine, NodeLifeCycle lifeCycle, BackupFile backup, bool force)
    {
        machine.Power.Disarm();
        if (random.Chance(0.5))
        {
            machine.Power.FailAfter(random.Next(MostOperations));
        }

        try
        {
            lifeCycle.Restore(
                backup,
                new RestoreOptions(OperatorConsole.Who, force).With(Archived),
                progress: null,
                CancellationToken.None
            );
        }
        finally
        {
            machine.Power.Disarm();
        }
    }

    /// <summary>A node with neither its former data nor the backup must not start, because it would look like a new one.</summary>
    private void RequireRefusal(Machine machine)
    {
        silos.Cluster.Coverage.Count("life cycle: restores cut between two moves");
        try
        {
            new RestoreStaging(silos.Describe(machine).Settings, machine.Disk).PrepareStart();
        }
        catch (NodeStartException)
        {
            return;
        }

        throw new SimulationFailure($"An interrupted restore has left node {machine.Id} without data, and it would start.");
    }
}
