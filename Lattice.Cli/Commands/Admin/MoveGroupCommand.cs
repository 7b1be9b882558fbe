using System.CommandLine;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin move-group GROUP --from N --to M</c>: moves a replica to another node.</summary>
internal static class MoveGroupCommand
{
    public static Command Create(Shell shell)
    {
        var group = new Argument<uint>("GROUP") { Description = "Number of the data group, as in 'lattice status --verbose'" };
        var from = new Option<int>("--from") { Description = "Node that has a replica of the group.", Required = true };
        var to = new Option<int>("--to") { Description = "Node that gets the replica.", Required = true };
        var command = new Command(
            "move-group",
            "Moves a replica of a data group to another node, while clients read and write. The balancer may move it again, unless "
                + "balancing is paused."
        )
        {
            group,
            from,
            to,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            (uint id, int source, int target) = (parsed.GetValue(group), parsed.GetValue(from), parsed.GetValue(to));
            OperationRequest request = OperationCommand.NewRequest(
                OperationKind.MoveGroup,
                $"move-group {id} --from {source} --to {target}"
            ) with
            {
                Group = id,
                Node = source,
                ToNode = target,
            };
            return new(request, _ => $"Group {id} has moved from node {source} to node {target}.");
        });
    }
}
