using System.Diagnostics;
using System.Globalization;
using Lattice.Cli.Status;
using Lattice.Client;
using Lattice.Silo.Status;

namespace Lattice.Cli.Dev;

/// <summary>A demonstration on a local cluster. It checks every statement that it prints.</summary>
internal abstract class Demo(DevCluster cluster, TextWriter output)
{
    // On a busy machine, three nodes that are not compiled ahead of time need half a minute to start.
    protected static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly long _began = Stopwatch.GetTimestamp();

    protected DevCluster Cluster => cluster;

    /// <summary>Runs the demonstration.</summary>
    /// <returns>0 if all checks passed, else 1.</returns>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        await using var watch = new DevClient(cluster.Location);
        try
        {
            Say($"Starting {cluster.Nodes.Count} nodes as separate processes in {cluster.Root}.");
            cluster.StartAll();
            string outcome = await TourWhileNodesRunAsync(watch, cancellation);
            Say("Stopping all nodes.");
            await watch.DisposeAsync();
            await cluster.StopAllAsync();
            if (cluster.Nodes.FirstOrDefault(n => n.ExitCode is not 0) is { } failed)
            {
                throw new DemoFailedException($"Node {failed.Id} ended with exit code {failed.ExitCode} instead of 0.");
            }

            Say($"Done: {outcome}");
            return ExitCodes.Success;
        }
        catch (Exception e)
            when (!cancellation.IsCancellationRequested
                && e is DemoFailedException or LatticeException or CommandFailedException or TimeoutException or IOException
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

    /// <summary>Begins with a healthy cluster. Returns what was shown, for the last line.</summary>
    protected abstract Task<string> TourAsync(DevClient watch, ClusterView view, CancellationToken cancellation);

    protected static async Task<ClusterView> WaitAsync(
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

    protected static void Require(bool holds, string failure)
    {
        if (!holds)
        {
            throw new DemoFailedException(failure);
        }
    }

    protected void Show(ClusterView view) => Show(StatusText.Render(view).TrimEnd().Split('\n'));

    protected void Show(IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            output.WriteLine($"           {line}");
        }
    }

    protected void Say(string text) =>
        output.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"[{Stopwatch.GetElapsedTime(_began).TotalSeconds, 6:0.00} s] {text}")
        );

    /// <summary>Ends the tour as soon as a node ends by itself. Every step would otherwise wait for it until its timeout.</summary>
    private async Task<string> TourWhileNodesRunAsync(DevClient watch, CancellationToken cancellation)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<string> tour = TourWhenHealthyAsync(watch, abort.Token);
        while (await Task.WhenAny(tour, Task.Delay(PollInterval, CancellationToken.None)) != tour)
        {
            if (cluster.Nodes.FirstOrDefault(n => n.HasEndedByItself) is { } ended)
            {
                await abort.CancelAsync();
                await ((Task)tour).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

                // Ctrl-C reaches the nodes too.
                cancellation.ThrowIfCancellationRequested();
                throw new DemoFailedException($"Node {ended.Id} ended unexpectedly with exit code {ended.ExitCode}.");
            }
        }

        return await tour;
    }

    private async Task<string> TourWhenHealthyAsync(DevClient watch, CancellationToken cancellation)
    {
        ClusterView view = await WaitAsync(watch, v => v.Health == ClusterHealth.Healthy, "the cluster to be healthy", cancellation);
        return await TourAsync(watch, view, cancellation);
    }
}

/// <summary>A check of the demonstration failed.</summary>
internal sealed class DemoFailedException(string message) : Exception(message);
