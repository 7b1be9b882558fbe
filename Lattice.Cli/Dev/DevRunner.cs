using Lattice.Cli.Cluster;
using Lattice.Cli.Output;
using Lattice.Cli.Status;
using Lattice.Silo.Status;
using Spectre.Console;

namespace Lattice.Cli.Dev;

/// <summary>Runs a local cluster until Ctrl-C, and shows its status: a live table on a terminal, else a line for each change.</summary>
internal sealed class DevRunner(DevCluster cluster, Shell shell, DevRegistry registry)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Runs the cluster.</summary>
    /// <returns>0 after Ctrl-C, 1 if nodes could not start or all have ended.</returns>
    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        shell.Out.WriteLine(
            $"Running {(cluster.Nodes.Count == 1 ? "1 node" : $"{cluster.Nodes.Count} nodes")} in {cluster.Root}; logs "
                + $"are in {Path.GetDirectoryName(cluster.Nodes[0].LogFile)}. "
                + "Press Ctrl-C to stop them."
        );
        using IDisposable? entry = registry.TryAdd(cluster.Root);
        string choice =
            entry is not null && ClusterLocator.Of(shell).FindsOnly(cluster.Root)
                ? ""
                : $" --config {Quote(cluster.Nodes[0].ConfigurationFile)}";
        shell.Out.WriteLine($"Try in another shell: lattice status{choice}, lattice put{choice} greeting hello.");
        shell.Out.WriteLine($"Applications connect to {string.Join(" or ", cluster.Location.Members.Select(m => m.Gateway))}.");
        if (cluster.HttpUrl is { } url)
        {
            shell.Out.WriteLine($"Other languages use HTTP: curl {url}/v1/records/greeting");
        }

        cluster.StartAll();
        try
        {
            return shell.IsTerminal ? await ShowTableAsync(cancellation) : await ShowLinesAsync(cancellation);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            shell.Out.WriteLine("Stopping.");
            return ExitCodes.Success;
        }
    }

    private static string Quote(string path) => path.Contains(' ', StringComparison.Ordinal) ? $"\"{path}\"" : path;

    private Task<int> ShowTableAsync(CancellationToken cancellation)
    {
        IAnsiConsole console = TableConsole.Create(shell);
        return console
            .Live(DevTable.Render(StatusQuery.Unanswered(cluster.Location, new HashSet<MemberLocation>()), cluster.Nodes))
            .StartAsync(context =>
                WatchAsync(
                    view =>
                    {
                        context.UpdateTarget(DevTable.Render(view, cluster.Nodes));
                        context.Refresh();
                    },
                    cancellation
                )
            );
    }

    private Task<int> ShowLinesAsync(CancellationToken cancellation)
    {
        string shown = "";
        return WatchAsync(
            view =>
            {
                string line = DevTable.Line(view, cluster.Nodes);
                if (!string.Equals(line, shown, StringComparison.Ordinal))
                {
                    shell.Out.WriteLine(line);
                    shown = line;
                }
            },
            cancellation
        );
    }

    private async Task<int> WatchAsync(Action<ClusterView> show, CancellationToken cancellation)
    {
        await using var client = new DevClient(cluster.Location);
        using var timer = new PeriodicTimer(Interval);
        bool served = false;
        while (true)
        {
            ClusterView view = await client.AskAsync(cancellation);
            served |= view.HasMajority;
            show(view);
            DevNode? ended = cluster.Nodes.FirstOrDefault(n => n.ExitCode is not null);
            if (ended is not null && (!served || cluster.Nodes.All(n => !n.IsRunning)))
            {
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"Node {ended.Id} ended with exit code {ended.ExitCode}, so the cluster was stopped. "
                        + $"The end of its log:\n{ended.Tail()}"
                );
            }

            await timer.WaitForNextTickAsync(cancellation);
        }
    }
}
