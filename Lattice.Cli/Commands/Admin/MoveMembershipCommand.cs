using System.CommandLine;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin move-membership</c>: moves the membership from a database into the cluster.</summary>
internal static class MoveMembershipCommand
{
    private const string Next =
        "Now set provider = \"lattice\" under [membership] in the configuration file of every node, remove connection, "
        + "and restart the nodes one after the other. Until then, 'lattice admin move-membership --back' reverts the move. "
        + "A node whose file still has the database needs it to start.";

    public static Command Create(Shell shell)
    {
        var back = new Option<bool>("--back") { Description = "Move it back to the database in the nodes' configuration files" };
        var command = new Command(
            "move-membership",
            "Moves the list of running nodes from the membership database into the cluster, so that the database is "
                + "no longer needed. All nodes must run."
        )
        {
            back,
        };
        return OperationCommand.Create(shell, command, parsed =>
        {
            bool isBack = parsed.GetValue(back);
            OperationRequest request = OperationCommand.NewRequest(
                isBack ? OperationKind.ReturnMembership : OperationKind.MoveMembership,
                isBack ? "move-membership --back" : "move-membership"
            );
            return new(request, _ =>
                isBack ? "The membership is in the database again." : $"The membership is in the cluster itself. {Next}"
            );
        });
    }
}
