using Lattice.Simulation.Faults;

namespace Lattice.NodeSimulation;

/// <summary>Injects faults at random moments, at most two at once.</summary>
/// <param name="badNodes">Faults that give a node wrong data.</param>
internal sealed class Disturbances(SimulatedCluster cluster, IEnumerable<Fault> badNodes, SeededRandom random, bool hasAllDiskFaults)
{
    private static readonly string[] DiskFaultNames = ["a disk is slow", "a disk is replaced by an empty one"];
    private static readonly string[] KeepData = ["a disk is slow", "a disk is full", "a sync fails", "reads fail"];

    private readonly Fault[] _faults =
    [
        .. CrashFaults
            .All.Concat(NetworkFaults.All)
            .Concat(LeadershipFaults.All)
            .Concat(DiskFaults.All.Where(f => hasAllDiskFaults || DiskFaultNames.Contains(f.Name)))
            .Where(_ => random.Chance(0.3)),
    ];

    private readonly Fault[] _badNodes = [.. badNodes];
    private readonly long _pauseMs = random.Pick([1_000, 4_000]);
    private readonly List<Healing> _open = [];

    public double ShareOfBadNodes { get; init; }

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await cluster.DelayAsync(random.Exponential(_pauseMs));
            Fault fault = random.Pick(_faults.Length == 0 || random.Chance(ShareOfBadNodes) ? _badNodes : _faults);

            // A node may lose data only at moments when all groups tolerate it.
            for (int attempt = 0; attempt < 20 && !stop.IsCancellationRequested && _open.Count < 2 && !TryBegin(fault); attempt++)
            {
                await cluster.DelayAsync(50);
            }

            if (stop.IsCancellationRequested)
            {
                return;
            }
        }
    }

    public void HealAll()
    {
        _open.ToList().ForEach(Heal);
        foreach (Machine machine in cluster.Machines)
        {
            machine.Disk.FailSyncs = false;
        }

        cluster.StartAll();
        cluster.Trace.Line(0, $"all faults are healed");
    }

    private bool TryBegin(Fault fault)
    {
        // The good nodes must keep their majority beside a bad one.
        if (
            (DiskFaults.All.Any(f => f.Name == fault.Name && !KeepData.Contains(f.Name)) && cluster.Machines.Any(m => m.IsStranger))
            || fault.Begin(cluster, random.Fork()) is not { } healing
        )
        {
            return false;
        }

        cluster.Coverage.Count($"fault: {fault.Name}");
        cluster.Trace.Line(0, $"FAULT {fault.Name}");
        _open.Add(healing);
        cluster.Clock.After(healing.After, () => Heal(healing));
        return true;
    }

    private void Heal(Healing healing)
    {
        if (_open.Remove(healing))
        {
            healing.Heal();
        }
    }
}
