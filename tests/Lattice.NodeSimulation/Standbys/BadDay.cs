using Lattice.Archive.Format;
using Lattice.Node.Standby;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>
/// Gives a standby a lasting defect, or none, while nothing else fails. A standby that then says that it is healthy has to be promoted
/// without a question. Any other must not end the primary without one.
/// </summary>
internal sealed class BadDay(Region primary, Region standby, StandbyDefects defects, SeededRandom random)
{
    // Longer than the pause between two rounds of each check.
    private const int SettlingMs = 30_000;

    private enum Defect
    {
        None,
        DamagedRow,
        FullDisk,
        NoPeers,
        WrongClock,
        DeniedDeletions,
    }

    private SimulatedCluster Cluster => standby.Cluster;

    private bool IsHealthy => standby.Standbys.Count(node => node.IsPromotable && !node.DescribeProblems().Any()) == Cluster.Machines.Count;

    /// <summary>Returns the command if it has promoted the standby. Otherwise the defect is mended, and the primary serves.</summary>
    public async Task<(PromoteCommand Command, TimelineHeader Seal)?> RunAsync()
    {
        standby.SetClocks(primary.LatestMs);
        Defect defect = random.Pick(Enum.GetValues<Defect>());
        Cluster.Trace.Line(0, $"EVENT: the standby has the defect {defect}");
        Action mend = Inject(defect);
        await Cluster.DelayAsync(SettlingMs);

        bool wasHealthy = IsHealthy;
        var command = new PromoteCommand(standby, defects, random.Fork()) { RefusesAll = true };
        Task<TimelineHeader> running = command.StartAsync();
        await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Cluster.Coverage.Count(
            $"standby: {defect}, {(wasHealthy ? "healthy" : "not healthy")}, {(running.IsFaulted ? "refused" : "promoted")}"
        );
        if (running.IsCompletedSuccessfully)
        {
            // The defect stays: the new cluster has to become healthy with it.
            return (command, await running);
        }

        if (wasHealthy || running.Exception!.InnerException is not IOException)
        {
            throw new SimulationFailure(
                $"A standby with {defect} was {(wasHealthy ? "healthy" : "not healthy")}, and failed: {running.Exception}"
            );
        }

        mend();
        return null;
    }

    private Action Inject(Defect defect)
    {
        Machine[] machines = [.. Cluster.Machines];
        switch (defect)
        {
            case Defect.DamagedRow:
                Machine damaged = random.Pick(machines);
                string folder = $"{damaged.DataDirectory}/{StandbyDirectory.FolderName}";
                string state = ((Core.Disk.IDisk)damaged.Disk)
                    .Directories.List(folder)
                    .Last(name => name.StartsWith("state-", StringComparison.Ordinal));
                damaged.StoreIn($"{folder}/{state}").FlipBit(random);
                damaged.HasDamagedStandby = true;
                return () => Replace(damaged);
            case Defect.FullDisk:
                Array.ForEach(machines, machine => machine.Disk.Capacity = machine.Disk.Used + 1_000);
                return () => Array.ForEach(machines, machine => machine.Disk.Capacity = long.MaxValue);
            case Defect.NoPeers:
                standby.Isolated.UnionWith(machines.Select(machine => machine.Id));
                return standby.Isolated.Clear;
            case Defect.WrongClock:
                standby.SetClocks((ulong)((long)primary.LatestMs + random.Pick([-7_200_000, -20_000, 20_000, 7_200_000])));
                return () => standby.SetClocks(primary.LatestMs);
            case Defect.DeniedDeletions:
                primary.Target.DeniesDeletions = true;
                return static () => { };
            default:
                return static () => { };
        }
    }

    private void Replace(Machine machine) => Cluster.Clock.After(0, () =>
        {
            Cluster.PowerLost(machine, "for its replacement");
            machine.Wipe();
            machine.HasDamagedStandby = false;
        });
}
