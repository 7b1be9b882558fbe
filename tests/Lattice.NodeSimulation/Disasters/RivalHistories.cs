using Lattice.Core.Histories;
using Lattice.Silo.Status;

namespace Lattice.NodeSimulation.Disasters;

/// <summary>The operator's choice between a recovered cluster and a majority of the lost nodes that has gone on beside it.</summary>
internal sealed class RivalHistories(SimulatedCluster cluster)
{
    // A forced election without a write ends by itself, which takes a moment.
    private const int LooksBeforeChoice = 10;

    private int _looks;

    /// <summary>Returns the nodes that the operator gives up; none unless the status asks for a choice.</summary>
    public Machine[] ChooseLosers(ClusterView view)
    {
        Machine[] running = [.. cluster.Machines.Where(machine => HistoryOf(machine) is not null)];
        Machine[] majority = Array.FindAll(running, one => running.Any(other => HistoryOf(one)!.HasOutlasted(HistoryOf(other))));
        bool isAsked = majority.Length > 0 && view.Problems.Any(problem => problem.Contains("Choose one", StringComparison.Ordinal));
        _looks += isAsked ? 1 : 0;
        if (!isAsked || _looks < LooksBeforeChoice)
        {
            return [];
        }

        _looks = 0;
        Machine[] recovered = [.. running.Except(majority)];
        bool keepsRecovered = cluster.Groups.All(group => recovered.Any(machine => Leads(machine, group)));
        cluster.Coverage.Count($"histories: choices of {(keepsRecovered ? "the recovered cluster" : "the majority")}");
        return keepsRecovered ? majority : recovered;
    }

    private static History? HistoryOf(Machine machine) => machine.Process?.Core.History.Own;

    private static bool Leads(Machine machine, uint group) => machine.Process!.Core.Find(group)?.Status.Leader == machine.Id;
}
