using System.CommandLine;
using System.Globalization;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin remove-node N</c>: removes a node from the cluster and stops it.</summary>
internal static class RemoveNodeCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        var force = new Option<bool>("--force")
        {
            Description = "Remove it even if the rest has no majority of healthy nodes. Asks for the node's name",
        };
        var options = new OperationOptions();
        Command command = options.On(
            new Command("remove-node", "Moves a node's leaderships, removes it from all groups and stops it.") { node, force }
        );
        command.SetAction(
            (parsed, cancellation) =>
            {
                int id = parsed.GetValue(node);
                var request = new OperationRequest
                {
                    Id = Guid.NewGuid(),
                    Kind = OperationKind.RemoveNode,
                    Node = id,
                    IsForced = parsed.GetValue(force),
                    Who = Shell.Operator,
                    Title = string.Create(CultureInfo.InvariantCulture, $"remove-node {id}"),
                };
                return new OperationRunner(shell, options, parsed).RunAsync(request, isAgreed: false, Describe, cancellation);
            }
        );
        return command;
    }

    private static string Describe(OperationReport report)
    {
        string detail = report.Steps[^1].Detail;
        return $"Node {report.Request.Node} was removed from the "
            + $"cluster{(detail.Length > 0 ? $"; {detail}" : " and is stopping")}. Remove it from the other nodes' configuration "
            + "files before their next restart.";
    }
}
