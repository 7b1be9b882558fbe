using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Status;
using Lattice.Silo.Status;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin acknowledge-rebuild N</c>: ends the incident and the alert of a node that has rebuilt itself.</summary>
internal static class AcknowledgeRebuildCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        var command = new Command("acknowledge-rebuild", "Ends the incident and the alert of a node that has rebuilt itself.")
        {
            node,
            config,
            timeout,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                var within = TimeSpan.FromSeconds(parsed.GetValue(timeout));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, within, cancellation);
                int id = parsed.GetValue(node);
                RequireCaughtUp(await StatusQuery.AskAsync(location, within, cancellation), id);
                shell.Out.WriteLine(
                    await connection.Administration.AcknowledgeRebuildAsync(id, Shell.Operator, cancellation) switch
                    {
                        null => throw new CommandFailedException(
                            ExitCodes.Unavailable,
                            $"Node {id} does not respond, or cannot write to its disk: see 'lattice status {id}'."
                        ),
                        "" => throw new CommandFailedException(ExitCodes.Negative, $"Node {id} has no rebuild to acknowledge."),
                        var incident => $"Acknowledged the rebuild of node {id} after the divergence {incident}.",
                    }
                );
                return ExitCodes.Success;
            }
        );
        return command;
    }

    /// <summary>The acknowledgement ends the alert, which has to last as long as the cluster lacks this copy.</summary>
    internal static void RequireCaughtUp(ClusterView view, int node)
    {
        NodeCondition? condition = view.Nodes.FirstOrDefault(known => known.Status.Node == node)?.Condition;
        if (condition is NodeCondition.CatchingUp or NodeCondition.Unproven or NodeCondition.Differs)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Node {node} has not caught up with the others yet. Repeat the command when 'lattice status' shows it with ✅."
            );
        }

        if (condition is NodeCondition.Unreachable)
        {
            throw new CommandFailedException(ExitCodes.Unavailable, $"Node {node} does not respond: see 'lattice status {node}'.");
        }
    }
}
