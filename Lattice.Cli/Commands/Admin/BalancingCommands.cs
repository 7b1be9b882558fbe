using System.CommandLine;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin pause-balancing</c> and <c>resume-balancing</c>.</summary>
internal static class BalancingCommands
{
    public static Command Pause(Shell shell) =>
        Create(
            shell,
            new Command(
                "pause-balancing",
                "Stops automatic splits, merges and moves of groups. Replicas of lost nodes are still replaced."
            ),
            OperationKind.PauseBalancing,
            "Balancing is paused until 'lattice admin resume-balancing'. A move that has begun is completed."
        );

    public static Command Resume(Shell shell) =>
        Create(
            shell,
            new Command("resume-balancing", "Starts automatic splits, merges and moves of groups."),
            OperationKind.ResumeBalancing,
            "Groups are split, merged and moved automatically."
        );

    private static Command Create(Shell shell, Command command, OperationKind kind, string result)
    {
        return OperationCommand.Create(shell, command, parsed => new(OperationCommand.NewRequest(kind, command.Name), _ => result));
    }
}
