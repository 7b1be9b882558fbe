using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Cli.Output;
using Lattice.Cli.Status;
using Lattice.Silo.Status;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice status [N]</c>: shows the cluster's status, also as the exit code.</summary>
internal static class StatusCommand
{
    // Longer than for other commands: a late answer from a busy machine is better than none. Nodes that do not run are detected
    // at once.
    private const double DefaultTimeout = 30;

    public static Command Create(Shell shell)
    {
        Argument<int?> node = CommonOptions.Node<int?>("Show only this node");
        node.Arity = ArgumentArity.ZeroOrOne;
        var verbose = new Option<bool>("--verbose", "-v")
        {
            Description = "Also show groups, links, disks, versions and durability of all nodes",
        };
        var ignoreArchive = new Option<bool>("--ignore-archive")
        {
            Description = "Count the cluster as healthy although its archive takes no writes, for example during a rolling restart",
        };
        Option<bool> json = CommonOptions.Json();
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout(DefaultTimeout);
        var command = new Command(
            "status",
            "Shows the status of the cluster, or of node N. Exit code 0: healthy, 1: degraded, 2: unavailable, 75: "
                + "unknown (no answer in time)."
        )
        {
            node,
            verbose,
            ignoreArchive,
            json,
            timeout,
            config,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                int? only = parsed.GetValue(node);
                // Other addresses are asked for that only when they have not answered as a cluster.
                if (location.MayBeStandby && await SiteQuery.FindStandbyAsync(location, cancellation) is { } standby)
                {
                    return StandbyStatusText.Write(shell, location, standby, only, parsed.GetValue(json));
                }

                ClusterView view = await StatusQuery.AskAsync(
                    location,
                    TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                    cancellation,
                    parsed.GetValue(ignoreArchive)
                );
                if (view.Health == ClusterHealth.Unknown && await SiteQuery.FindStandbyAsync(location, cancellation) is { } found)
                {
                    return StandbyStatusText.Write(shell, location, found, only, parsed.GetValue(json));
                }

                if (only is not null && view.Nodes.Any(n => n.Status.Reachable) && view.Nodes.All(n => n.Status.Node != only))
                {
                    throw new CommandFailedException(
                        ExitCodes.Usage,
                        $"Cluster '{view.Name}' has no node {only}. Its nodes are "
                            + $"{string.Join(", ", view.Nodes.Select(n => n.Status.Node))}."
                    );
                }

                Write(shell, view, only, parsed.GetValue(verbose), parsed.GetValue(json));
                if (view.Nodes.All(n => !n.Status.Reachable))
                {
                    shell.Error.WriteLine($"lattice: {ClusterConnection.DescribeFailure(location)}");
                }

                return view.Health switch
                {
                    ClusterHealth.Healthy => ExitCodes.Success,
                    ClusterHealth.Degraded => ExitCodes.Negative,
                    ClusterHealth.Unavailable => ExitCodes.Unavailable,
                    _ => ExitCodes.NotKnown,
                };
            }
        );
        return command;
    }

    private static void Write(Shell shell, ClusterView view, int? only, bool verbose, bool json)
    {
        if (json)
        {
            shell.Out.WriteLine(JsonSerializer.Serialize(StatusReport.Of(view, only), CliJson.Indented.StatusReport));
            return;
        }

        shell.Out.Write(StatusText.Render(view, only));
        if (verbose)
        {
            StatusDetails.Write(TableConsole.Create(shell), view, only);
        }
    }
}
