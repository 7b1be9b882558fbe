using System.CommandLine;
using System.Globalization;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin split GROUP</c>: moves half of a group's slots to a new group.</summary>
internal static class SplitCommand
{
    public static Command Create(Shell shell)
    {
        var group = new Argument<uint>("GROUP") { Description = "Number of the data group, as in 'lattice status'" };
        var at = new Option<int?>("--at") { Description = "First slot that moves. By default, half of the slots move." };
        var command = new Command(
            "split",
            "Splits a data group: moves half of its slots to another group, while clients read and write. The other group is new, "
                + "or one without slots."
        )
        {
            group,
            at,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            uint id = parsed.GetValue(group);
            int? slot = parsed.GetValue(at);
            string option = slot is null ? "" : string.Create(CultureInfo.InvariantCulture, $" --at {slot}");
            OperationRequest request = OperationCommand.NewRequest(OperationKind.SplitGroup, $"split {id}{option}") with
            {
                Group = id,
                Slot = slot,
            };
            return new(request, _ => $"Group {id} is split.");
        });
    }
}
