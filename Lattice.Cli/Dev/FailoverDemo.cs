using System.Globalization;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Silo.Status;

namespace Lattice.Cli.Dev;

/// <summary>Demonstrates how a local cluster behaves when its leader is killed during writes.</summary>
internal sealed class FailoverDemo(DevCluster cluster, TextWriter output) : Demo(cluster, output)
{
    private const int Records = 1000;
    private const int KillAfter = 300;
    private const int Writers = 16;
    private const uint DataGroup = 1;

    protected override async Task<string> TourAsync(DevClient watch, ClusterView view, CancellationToken cancellation)
    {
        Show(view);

        ClusterConnection connection = await ClusterConnection.OpenAsync(Cluster.Location, StepTimeout, cancellation);
        await using (connection)
        {
            Say($"Writing {Records:N0} records with {Writers} writers; each is acknowledged when a majority has it on disk.");
            DevNode victim = Cluster.Nodes.Single(n => n.Id == DataLeader(view).Node);
            await WriteThroughLossAsync(connection.Client, victim, cancellation);

            Say("Reading everything back.");
            int missing = await new DemoLoad(connection.Client, Records, Writers).CountMissingAsync(cancellation);
            if (missing > 0)
            {
                throw new DemoFailedException($"{missing} of {Records} acknowledged records are missing or differ.");
            }

            ClusterView rest = await WaitAsync(
                watch,
                v => v.Health == ClusterHealth.Degraded,
                "the remaining nodes to serve",
                cancellation
            );
            if (DataLeader(rest).Term <= DataLeader(view).Term)
            {
                throw new DemoFailedException($"No leader was elected after node {victim.Id} was killed, so it did not lead the data.");
            }

            Say($"All {Records:N0} acknowledged records are present. Node {DataLeader(rest).Node} leads in place of node {victim.Id}:");
            Show(rest);
            await RestartAsync(watch, victim, cancellation);
        }

        return "no acknowledged write was lost.";
    }

    /// <summary>The leader of the first data group, and its term.</summary>
    private static (int Node, ulong Term) DataLeader(ClusterView view) =>
        view
            .Nodes.SelectMany(n => n.Status.Groups.Where(g => g.Group == DataGroup && g.Leader != 0))
            .Select(g => (g.Leader, g.Term))
            .MaxBy(g => g.Term);

    private async Task WriteThroughLossAsync(LatticeClient client, DevNode victim, CancellationToken cancellation)
    {
        var load = new DemoLoad(client, Records, Writers);
        Task writing = load.RunAsync(cancellation);
        while (load.Acknowledged < KillAfter && !writing.IsCompleted)
        {
            await Task.Delay(1, cancellation);
        }

        Say($"{load.Acknowledged:N0} acknowledged. Killing node {victim.Id}, the leader, with SIGKILL while the writers continue.");
        load.MarkLoss();
        await victim.KillAsync();
        await writing.WaitAsync(StepTimeout, cancellation);
        Say(
            string.Create(
                CultureInfo.InvariantCulture,
                $"All {load.Acknowledged:N0} writes are acknowledged. Writes were delayed for up to "
                    + $"{load.LongestWait.TotalMilliseconds:0} ms while the others elected a leader."
            )
        );
    }

    private async Task RestartAsync(DevClient watch, DevNode victim, CancellationToken cancellation)
    {
        Say($"Starting node {victim.Id} again.");
        victim.Start();
        string shown = "";
        ClusterView view = await WaitAsync(
            watch,
            v =>
            {
                NodeView? node = v.Nodes.FirstOrDefault(n => n.Status.Node == victim.Id);
                string line = node is not { Status.Reachable: true }
                    ? ""
                    : $"node {victim.Id}: {node.RoleText}, applied {node.Applied}, lag {node.Lag}";
                if (line.Length > 0 && !string.Equals(line, shown, StringComparison.Ordinal))
                {
                    Say($"  {line}");
                    shown = line;
                }

                return v.Health == ClusterHealth.Healthy && node is { Lag: 0 };
            },
            $"node {victim.Id} to catch up",
            cancellation
        );
        Say($"Node {victim.Id} has caught up.");
        Show(view);
    }
}
