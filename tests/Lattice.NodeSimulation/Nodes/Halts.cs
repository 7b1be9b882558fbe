using Lattice.Core.Divergences;
using Lattice.Core.Reports;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Simulation.Faults;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>
/// Follows each node from a divergence until it has other data. It cuts the power during the report, the rebuild and the operator's
/// <c>clear-divergence</c>, and checks that the node never serves the data that its report condemns.
/// </summary>
internal sealed class Halts(Silos silos, SeededRandom random)
{
    // More than the disk operations of the longest step, a start that clears a divergence.
    private const int MostOperations = 110;

    private readonly Dictionary<Machine, History> _histories = [];

    /// <summary>Whether the power may fail before a report is written. The divergence may then stay unnoticed for a while.</summary>
    public bool CutsReports { get; set; }

    private SimulatedCluster Cluster => silos.Cluster;

    /// <summary>Returns the nodes that have rebuilt themselves, and still have to say so.</summary>
    public IEnumerable<int> Unacknowledged =>
        Cluster
            .Machines.Where(machine => Of(machine) is var history && history.RebuiltAs == history.Incarnation)
            .Select(machine => machine.Id);

    public void Acknowledged(int node) => Of(Cluster[node]).RebuiltAs = null;

    /// <summary>A running node has found a divergence that a fault explains.</summary>
    public void Halt(Machine machine, Divergence divergence)
    {
        if (Notice(machine, $"{divergence.Kind} in phase {divergence.Phase}") && CutsReports && random.Chance(0.2))
        {
            machine.Power.FailAfter(random.Next(10));
        }

        // Its replica has fenced itself, or the scrub asks it to.
        silos.Find(machine.Id)!.Host.ReportFatal(new StateDivergenceException(divergence));
    }

    /// <summary>Opens a node. If it refuses because of a divergence, the operator does what the message says.</summary>
    public void Start(Machine machine, Action open)
    {
        NoteReport(machine);
        try
        {
            WithPowerCut(machine, isLikely: machine.IsHalted, open);
        }
        catch (UnclearedDivergenceException refusal)
        {
            Judge(machine, refusal);
            if (!refusal.RebuildsLater)
            {
                Cluster.Clock.After(random.Between(0L, 500L) * VirtualClock.Millisecond, () => ClearByOperator(machine));
            }

            throw new StartRefusedException(refusal.Message);
        }
    }

    /// <summary>A node has opened its data, at a start or in a rebuild.</summary>
    public void Opened(Machine machine, ulong incarnation)
    {
        History history = Of(machine);
        if (machine.IsHalted && incarnation == history.Incarnation && history.IsReported)
        {
            throw new SimulationFailure($"Node {machine.Id} has written a divergence report, and starts with the same data again.");
        }

        if (machine.IsHalted && incarnation != history.Incarnation)
        {
            Rebuilt(machine, history, incarnation);
        }

        machine.IsHalted = history.IsReported = history.IsClearedByOperator = false;
        history.Incarnation = incarnation;
    }

    /// <summary>Returns the part of a rebuild in a running process that belongs to the simulator.</summary>
    public IRebuildParticipant Watch(SimulatedNode node) => new RunningRebuild(this, node);

    private History Of(Machine machine) =>
        _histories.TryGetValue(machine, out History? known) ? known : _histories[machine] = new History();

    private bool Notice(Machine machine, string how)
    {
        if (machine.IsHalted)
        {
            return false;
        }

        machine.IsHalted = true;
        Cluster.Trace.Line(machine.Id, $"halts: {how}");
        if (machine.Corruption is { } corruption)
        {
            CorruptionSummary.Noticed(Cluster.Coverage, corruption.Kind, how);
        }
        else
        {
            Cluster.Coverage.Count("node: stopped because of its own history");
        }

        return true;
    }

    /// <summary>A report that a process finds at its start has survived, so it counts from here on.</summary>
    private void NoteReport(Machine machine)
    {
        History history = Of(machine);
        if (!history.IsReported && machine.Disk.Find(Path.Combine(machine.DataDirectory, DivergenceReportFile.FileName)) is not null)
        {
            history.IsReported = true;
            history.Reports++;
        }
    }

    private void Judge(Machine machine, UnclearedDivergenceException refusal)
    {
        if (machine is { IsStranger: false, Corruption: null })
        {
            throw new SimulationFailure($"False alarm of node {machine.Id}, which was not corrupted: {refusal.Message}");
        }

        Notice(machine, "the check at the start");
        NoteReport(machine);
        if (refusal.Message.Contains("within the last day", StringComparison.Ordinal) && Of(machine).Reports < 2)
        {
            throw new SimulationFailure($"Node {machine.Id} has never rebuilt itself, and needs an operator: {refusal.Message}");
        }
    }

    private void ClearByOperator(Machine machine)
    {
        if (machine is not { Process: null, IsHalted: true } || !Of(machine).IsReported || Of(machine).IsClearedByOperator)
        {
            return;
        }

        Cluster.Trace.Line(machine.Id, $"OPERATOR clears its divergence");
        Of(machine).IsClearedByOperator = true;
        bool isDone = StoppedNode.Run(silos, machine, random, lifeCycle =>
            WithPowerCut(machine, isLikely: true, () => lifeCycle.ClearDivergence("operator"))
        );
        Cluster.Coverage.Count($"life cycle: clear-divergence {(isDone ? "done" : "interrupted")}");
        Of(machine).WasTouchedByOperator = true;
        Of(machine).IsClearedByOperator = isDone;
    }

    private void WithPowerCut(Machine machine, bool isLikely, Action step)
    {
        bool cuts = isLikely && random.Chance(0.6);
        if (cuts)
        {
            machine.Power.FailAfter(random.Next(random.Pick([MostOperations / 3, MostOperations])));
        }

        try
        {
            step();
        }
        catch (PowerFailedException) when (cuts)
        {
            Cluster.Coverage.Count("life cycle: crashes while a stopped node is cleared");
            throw;
        }
        finally
        {
            if (cuts)
            {
                machine.Power.Disarm();
            }
        }
    }

    private void Rebuilt(Machine machine, History history, ulong incarnation)
    {
        string kept = Path.Combine(machine.DataDirectory, DivergedData.FolderName);
        if (history.IsReported && !machine.Disk.FilesBelow(kept).Any(path => Path.GetFileName(path) == DivergenceReportFile.FileName))
        {
            throw new SimulationFailure($"Node {machine.Id} is rebuilt, and has not kept its report.");
        }

        if (machine.Disk.FilesBelow(Path.Combine(machine.DataDirectory, "snapshots")).Count > 0)
        {
            throw new SimulationFailure($"Node {machine.Id} is rebuilt from a snapshot file of its diverged data.");
        }

        Cluster.Coverage.Count($"life cycle: rebuilds by {(history.WasTouchedByOperator ? "the operator" : "the node")}");
        history.RebuiltAs = history.WasTouchedByOperator ? null : incarnation;
        history.WasTouchedByOperator = false;
        (machine.IsStranger, machine.Corruption) = (false, null);
    }

    private sealed class History
    {
        /// <summary>That of the last opening.</summary>
        public ulong Incarnation { get; set; }

        /// <summary>Whether the report of the present halt is on the disk.</summary>
        public bool IsReported { get; set; }

        public int Reports { get; set; }

        public bool IsClearedByOperator { get; set; }

        public bool WasTouchedByOperator { get; set; }

        /// <summary>The incarnation with which the node has rebuilt itself; null: the operator knows of no such rebuild.</summary>
        public ulong? RebuiltAs { get; set; }
    }

    private sealed class RunningRebuild(Halts halts, SimulatedNode node) : IRebuildParticipant
    {
        private Machine Machine => node.Process.Machine;

        public Task AfterCloseAsync(CancellationToken stopping)
        {
            halts.NoteReport(Machine);
            halts.CutSoon(Machine);
            return Task.CompletedTask;
        }

        public Task AfterReopenAsync(CancellationToken stopping)
        {
            Machine.Power.Disarm();
            halts.Cluster.Coverage.Count("life cycle: rebuilds in a running process");
            halts.Opened(Machine, node.Host.Status().Identity.Incarnation);
            return Task.CompletedTask;
        }
    }

    private void CutSoon(Machine machine)
    {
        if (random.Chance(0.6))
        {
            machine.Power.FailAfter(random.Next(MostOperations));
        }
    }
}
