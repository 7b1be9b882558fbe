using System.CommandLine;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin merge GROUP INTO</c>: moves all slots of a group to another one.</summary>
internal static class MergeCommand
{
    public static Command Create(Shell shell)
    {
        var group = new Argument<uint>("GROUP") { Description = "Number of the data group that gives up its slots" };
        var into = new Argument<uint>("INTO") { Description = "Number of the data group that gets them" };
        var command = new Command(
            "merge",
            "Merges two data groups: moves all slots of a group to another one, while clients read and write. The group without slots "
                + "remains for the next split."
        )
        {
            group,
            into,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            (uint id, uint other) = (parsed.GetValue(group), parsed.GetValue(into));
            OperationRequest request = OperationCommand.NewRequest(OperationKind.MergeGroups, $"merge {id} {other}") with
            {
                Group = id,
                Into = other,
            };
            return new(request, _ => $"Group {other} has the slots of group {id}.");
        });
    }
}
