using System.CommandLine;
using Lattice.Cli.Cluster;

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
                await shell.Out.WriteLineAsync(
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
}
