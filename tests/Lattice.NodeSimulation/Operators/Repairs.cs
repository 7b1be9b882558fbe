using System.Globalization;
using System.Text.RegularExpressions;
using Lattice.Core.Consensus;
using Lattice.Silo.Status;

namespace Lattice.NodeSimulation.Operators;

/// <summary>The operator who brings a cluster back after the faults. They do only what <c>lattice status</c> tells them.</summary>
internal sealed partial class Repairs(SimulatedCluster cluster, OperatorConsole console)
{
    private const long Timeout = 100 * VirtualClock.Second;

    // Some messages describe a state that passes.
    private const long TimeToThink = 3 * VirtualClock.Second;

    [GeneratedRegex(
        @"^Node (?<node>\d+) (has the data of another cluster|cannot join:)",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: -1
    )]
    private static partial Regex BadNode { get; }

    [GeneratedRegex(@"acknowledge-rebuild (?<node>\d+)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: -1)]
    private static partial Regex RebuiltNode { get; }

    private int _waits;

    /// <summary>Follows the advice until the cluster is healthy with all nodes.</summary>
    /// <param name="isHopeless">Whether a status says that the cluster cannot become healthy.</param>
    /// <returns>False if it does say so.</returns>
    public async Task<bool> RunAsync(Func<ClusterView, bool>? isHopeless = null)
    {
        (long began, long acted) = (cluster.Clock.Now, cluster.Clock.Now);
        _waits = 0;
        while (true)
        {
            ClusterView view = await console.StatusAsync();
            bool isBusy = view.HasMajority && await console.IsBusyAsync();
            if (
                view.Health == ClusterHealth.Healthy
                && !isBusy
                && view.Nodes.Count(n => n.Condition == NodeCondition.Ready) == cluster.Machines.Count
            )
            {
                return console.Rebuilt.ToArray() is [var rebuilt, ..]
                    ? throw new SimulationFailure($"Node {rebuilt} has rebuilt itself, and the status is Healthy without a word of it.")
                    : true;
            }

            if (cluster.Clock.Now - acted > TimeToThink)
            {
                if (isHopeless?.Invoke(view) == true)
                {
                    return false;
                }

                acted = await TryRepairAsync(view, isBusy) ? cluster.Clock.Now : acted;
            }

            if (cluster.Clock.Now - began > Timeout)
            {
                throw new SimulationFailure(
                    $"The cluster does not recover{(isBusy ? " or end its operations" : "")}:\n{Describe(view)}"
                        + new ConvergenceCheck(cluster).Describe()
                );
            }

            await cluster.DelayAsync(500);
        }
    }

    private async Task<bool> TryRepairAsync(ClusterView view, bool isBusy)
    {
        if (FindNode(view, BadNode) is { } bad)
        {
            Replace(cluster[bad], view);
        }
        else if (cluster.Machines.FirstOrDefault(m => m.IsAbandoned || (m.IsStranger && IsRival(view, m.Id))) is { } abandoned)
        {
            // Its own message has the advice. Of two unrelated histories, the operator knows the right one.
            Replace(abandoned, view);
        }
        else if (FindNode(view, RebuiltNode) is { } rebuilt)
        {
            cluster.Coverage.Count("repairs: rebuilds acknowledged");
            await console.AcknowledgeRebuildAsync(rebuilt);
        }
        else if (cluster.Machines.FirstOrDefault(m => m.KeptDown) is { } stopped)
        {
            // It has stopped with the advice to empty it. The status has to say that too, if it is a member.
            stopped.KeptDown = false;
            if (view.Nodes.Any(n => n.Status.Node == stopped.Id && n.IsMember))
            {
                cluster.Start(stopped);
            }
            else
            {
                Replace(stopped, view);
            }
        }
        else if (view.Problems.Any(problem => problem.StartsWith("The recovery waits", StringComparison.Ordinal)) && _waits++ > 10)
        {
            cluster.Coverage.Count("repairs: elections forced");

            // The decision abandons what only a node has whose own data says that it was removed.
            foreach (Machine machine in cluster.Machines)
            {
                machine.IsStranger |= machine.Process?.Core.Find(0)?.Status.Role == RaftRole.Removed;
            }

            await console.CancelAllAsync();
            await console.StartAsync(OperationKind.TransferLeadership, view.Nodes.First(n => n.IsMember && n.Status.Reachable).Status.Node);
        }
        else if (view.HasMajority && !isBusy && cluster.Machines.FirstOrDefault(m => !IsMember(view, m.Id)) is { } outside)
        {
            cluster.Coverage.Count("repairs: nodes added again");
            await console.StartAsync(OperationKind.AddNode, outside.Id);
        }
        else
        {
            return false;
        }

        return true;
    }

    private static int? FindNode(ClusterView view, Regex problem) =>
        view.Problems.Select(text => problem.Match(text)).FirstOrDefault(match => match.Success) is { } found
            ? int.Parse(found.Groups["node"].Value, CultureInfo.InvariantCulture)
            : null;

    private static string Describe(ClusterView view)
    {
        IEnumerable<string> nodes = view.Nodes.Select(node => $"node {node.Status.Node}: {node.Condition}");
        return $"{view.Health}; {string.Join(", ", nodes)}\n{string.Concat(view.Problems.Select(problem => $"{problem}\n"))}";
    }

    private static bool IsRival(ClusterView view, int node) =>
        view.Problems.Any(problem => problem.Contains($"The history of node {node} ", StringComparison.Ordinal));

    private static bool IsMember(ClusterView view, int node) =>
        view.Nodes.Any(n => n.Status.Node == node && n is { IsMember: true, GroupsWithoutVote: [] });

    private void Replace(Machine machine, ClusterView view)
    {
        if (!machine.IsStranger)
        {
            throw new SimulationFailure(
                $"The status tells the operator to discard the data of node {machine.Id}, which is good:\n"
                    + $"{string.Join("\n", view.Problems)}\n{new ConvergenceCheck(cluster).Describe()}"
            );
        }

        cluster.Coverage.Count("repairs: bad nodes emptied");
        cluster.ProcessDied(machine, "its operator empties it");
        machine.Wipe();
        (machine.IsStranger, machine.KeptDown) = (false, false);
        cluster.Start(machine);
    }
}
