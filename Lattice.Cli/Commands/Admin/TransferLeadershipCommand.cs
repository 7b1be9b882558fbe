using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary>
/// <c>lattice admin transfer-leadership N</c>: makes one node the leader of all groups. Forces an election if groups have lost
/// their majority.
/// </summary>
internal static class TransferLeadershipCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the new leader");
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation of a forced election, which may lose writes" };
        var command = new Command(
            "transfer-leadership",
            "Makes node N the leader of all groups until 'balance-leaders'. If groups have lost their majority, "
                + "offers a forced election and says what may be lost."
        )
        {
            node,
            yes,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            int id = parsed.GetValue(node);
            OperationRequest request = OperationCommand.NewRequest(OperationKind.TransferLeadership, $"transfer-leadership {id}") with
            {
                Node = id,
            };
            return new(
                request,
                _ => $"Node {id} leads all groups that it stores. This lasts until 'lattice admin balance-leaders'.",
                parsed.GetValue(yes)
            );
        });
    }
}
