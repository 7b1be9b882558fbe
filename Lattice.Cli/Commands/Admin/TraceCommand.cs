using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin trace [N|all]</c>: shows recent events of one or all nodes in causal order.</summary>
internal static class TraceCommand
{
    private const string All = "all";
    private const int DefaultEvents = 200;
    private const int MaxEvents = 16_384;

    // A running node answers within milliseconds. A dead one must not delay the events of the others.
    private const int NodeTimeoutMs = 500;

    public static Command Create(Shell shell)
    {
        var node = new Argument<string>("N")
        {
            Description = "Id of the node, or 'all'",
            Arity = ArgumentArity.ZeroOrOne,
            DefaultValueFactory = _ => All,
        };
        node.Validators.Add(result =>
        {
            string given = result.GetValueOrDefault<string>();
            if (given != All && !TryNode(given, out _))
            {
                result.AddError($"A node id is a whole number from 1, or 'all', not '{given}'.");
            }
        });
        var group = new Option<uint?>("--group") { Description = "Only events of this group and of whole nodes", HelpName = "G" };
        var last = new Option<int>("--last")
        {
            Description = $"Number of events, at most {MaxEvents}. The newest are shown",
            HelpName = "COUNT",
            DefaultValueFactory = _ => DefaultEvents,
        };
        last.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is not (> 0 and <= MaxEvents))
            {
                result.AddError($"--last has to be from 1 to {MaxEvents}.");
            }
        });
        Option<bool> json = CommonOptions.Json();
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        var command = new Command("trace", "Shows the recent events of all nodes, or of node N, in causal order.")
        {
            node,
            group,
            last,
            json,
            config,
            timeout,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                int? only = TryNode(parsed.GetValue(node), out int id) ? id : null;
                TraceStory story = await AskAsync(
                    location,
                    only,
                    parsed.GetValue(group),
                    parsed.GetValue(last),
                    TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                    cancellation
                );
                if (only is not null && !story.Nodes[0].Reachable)
                {
                    throw new CommandFailedException(
                        ExitCodes.Unavailable,
                        $"Node {only} did not answer, so its events are not available. 'lattice status' shows which nodes "
                            + "run; 'lattice admin trace all' shows the events of the others."
                    );
                }

                await WriteAsync(shell, story, parsed.GetValue(json));
                return ExitCodes.Success;
            }
        );
        return command;
    }

    private static async Task<TraceStory> AskAsync(
        ClusterLocation location,
        int? node,
        uint? group,
        int last,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation);
        try
        {
            return await connection.Administration.TraceAsync(node, group, last, NodeTimeoutMs, cancellation);
        }
        catch (LatticeUnavailableException e)
        {
            throw new CommandFailedException(ExitCodes.Unavailable, ClusterConnection.DescribeFailure(location), e);
        }
    }

    private static async Task WriteAsync(Shell shell, TraceStory story, bool json)
    {
        await shell.Out.WriteAsync(
            json
                ? JsonSerializer.Serialize(TraceReport.Of(story), CliJson.Indented.TraceReport) + Environment.NewLine
                : TraceReport.Text(story)
        );
        foreach (TracedNode silent in story.Nodes.Where(n => !n.Reachable))
        {
            await shell.Error.WriteLineAsync($"lattice: Node {silent.Node} did not answer. Its events are missing.");
        }
    }

    private static bool TryNode(string? given, out int node) =>
        int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out node) && node > 0;
}
