using System.CommandLine;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin finalize-upgrade</c>: raises the feature level. Older versions cannot run afterwards.</summary>
internal static class FinalizeUpgradeCommand
{
    public static Command Create(Shell shell)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation. There is no way back" };
        var command = new Command(
            "finalize-upgrade",
            "Enables the features of a new version when all nodes run it. Nodes of the older version cannot start afterwards."
        )
        {
            yes,
        };
        return OperationCommand.Create(shell, command, parsed =>
            new(
                OperationCommand.NewRequest(OperationKind.FinalizeUpgrade, "finalize-upgrade"),
                report => $"The cluster's feature level is {report.Facts.GetValueOrDefault("level", "?")}.",
                parsed.GetValue(yes)
            )
        );
    }
}
