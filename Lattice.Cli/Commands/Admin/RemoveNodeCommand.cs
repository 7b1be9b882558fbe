using System.CommandLine;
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
        var command = new Command("remove-node", "Moves a node's leaderships, removes it from all groups and stops it.") { node, force };
        return OperationCommand.Create(shell, command, parsed =>
        {
            int id = parsed.GetValue(node);
            OperationRequest request = OperationCommand.NewRequest(OperationKind.RemoveNode, $"remove-node {id}") with
            {
                Node = id,
                IsForced = parsed.GetValue(force),
            };
            return new(request, Describe);
        });
    }

    private static string Describe(OperationReport report)
    {
        string detail = report.Steps[^1].Detail;
        return $"Node {report.Request.Node} was removed from the "
            + $"cluster{(detail.Length > 0 ? $" {detail}" : " and is stopping")}. Remove it from the other nodes' configuration "
            + "files.";
    }
}
