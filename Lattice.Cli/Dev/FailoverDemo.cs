using System.Diagnostics;
using System.Globalization;
using Lattice.Cli.Cluster;
using Lattice.Cli.Status;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Node.Status;

namespace Lattice.Cli.Dev;

/// <summary>
/// Demonstrates how a local cluster behaves when its leader is killed during writes. Checks every statement that it prints.
/// </summary>
internal sealed class FailoverDemo(DevCluster cluster, TextWriter output)
{
    private const int Records = 1000;
    private const int KillAfter = 300;
    private const int Writers = 16;
    private const uint DataGroup = 1;

    // On a busy machine, three nodes that are not compiled ahead of time need half a minute to start.
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>Runs the demonstration.</summary>
    /// <returns>0 if all checks passed, else 1.</returns>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        await using var watch = new DevClient(cluster.Location);
        try
        {
            await TourAsync(watch, cancellation);
            return ExitCodes.Success;
        }
        catch (Exception e)
            when (!cancellation.IsCancellationRequested
                && e is DemoFailedException or LatticeException or CommandFailedException or TimeoutException
            )
        {
            Say($"FAILED: {e.Message}");
            foreach (DevNode node in cluster.Nodes)
            {
                output.WriteLine($"--- end of the log of node {node.Id}\n{node.Tail()}");
            }

            return ExitCodes.Negative;
        }
    }

    private async Task TourAsync(DevClient watch, CancellationToken cancellation)
    {
        Say($"Starting {cluster.Nodes.Count} nodes as separate processes in {cluster.Root}.");
        cluster.StartAll();
        ClusterView view = await WaitAsync(watch, v => v.Health == ClusterHealth.Healthy, "the cluster to be healthy", cancellation);
        Show(view);

        ClusterConnection connection = await ClusterConnection.OpenAsync(cluster.Location, StepTimeout, cancellation);
        await using (connection)
        {
            Say($"Writing {Records:N0} records with {Writers} writers; each is acknowledged when a majority has it on disk.");
            DevNode victim = cluster.Nodes.Single(n => n.Id == DataLeader(view).Node);
            await WriteThroughLossAsync(connection.Client, victim, cancellation);

            Say("Reading everything back.");
            int missing = await CountMissingAsync(connection.Client, cancellation);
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

        Say("Stopping all nodes.");
        await watch.DisposeAsync();
        await cluster.StopAllAsync();
        if (cluster.Nodes.FirstOrDefault(n => n.ExitCode is not 0) is { } failed)
        {
            throw new DemoFailedException($"Node {failed.Id} ended with exit code {failed.ExitCode} instead of 0.");
        }

        Say("Done: no acknowledged write was lost.");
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

    private static async Task<int> CountMissingAsync(LatticeClient client, CancellationToken cancellation)
    {
        int missing = 0;
        await Parallel.ForEachAsync(
            Enumerable.Range(0, Records),
            new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = cancellation },
            async (i, token) =>
            {
                LatticeRecord? record = await client.GetAsync(DemoLoad.Key(i), cancellation: token);
                if (record is null || !record.Value.Span.SequenceEqual(DemoLoad.Value(i)))
                {
                    Interlocked.Increment(ref missing);
                }
            }
        );
        return missing;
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

    private static async Task<ClusterView> WaitAsync(
        DevClient watch,
        Func<ClusterView, bool> condition,
        string what,
        CancellationToken cancellation
    )
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            ClusterView view = await watch.AskAsync(cancellation);
            if (condition(view))
            {
                return view;
            }

            if (Stopwatch.GetElapsedTime(start) > StepTimeout)
            {
                throw new DemoFailedException(
                    $"Waited {StepTimeout.TotalSeconds:0} s for {what}. The present status:\n{StatusText.Render(view)}"
                );
            }

            await Task.Delay(PollInterval, cancellation);
        }
    }

    private void Show(ClusterView view)
    {
        foreach (string line in StatusText.Render(view).TrimEnd().Split('\n'))
        {
            output.WriteLine($"           {line}");
        }
    }

    private void Say(string text) =>
        output.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"[{Stopwatch.GetElapsedTime(_began).TotalSeconds, 6:0.00} s] {text}")
        );
}

/// <summary>A check of the demonstration failed.</summary>
internal sealed class DemoFailedException(string message) : Exception(message);
