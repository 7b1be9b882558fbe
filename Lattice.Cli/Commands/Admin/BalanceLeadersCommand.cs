using System.CommandLine;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin balance-leaders</c>: distributes the leaders over the nodes.</summary>
internal static class BalanceLeadersCommand
{
    public static Command Create(Shell shell)
    {
        var command = new Command("balance-leaders", "Spreads the leaders over the nodes again. Ends the effect of 'transfer-leadership'.");
        return OperationCommand.Create(shell, command, parsed =>
            new(OperationCommand.NewRequest(OperationKind.BalanceLeaders, "balance-leaders"), _ => "The leaders are spread over the nodes.")
        );
    }
}
