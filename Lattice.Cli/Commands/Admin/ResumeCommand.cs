using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Status;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin resume</c>: lets a primary serve that has paused for a promotion.</summary>
internal static class ResumeCommand
{
    private const string Warning =
        "The cluster has paused for the promotion of its standby. If it reaches its archive, it serves again by itself within a minute "
        + "after 'lattice admin promote' has ended without success. Otherwise it cannot know whether the standby has taken over.\n"
        + "Be sure that the standby does not serve, and that 'lattice admin promote' no longer runs there. If it does, two sites "
        + "acknowledge writes, and those of this cluster are abandoned when it reaches its archive again.";

    public static Command Create(Shell shell)
    {
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask" };
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        var command = new Command("resume", "Lets a cluster serve that has paused for the promotion of its standby.")
        {
            yes,
            config,
            timeout,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                var within = TimeSpan.FromSeconds(parsed.GetValue(timeout));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, within, cancellation);
                if (!(await StatusQuery.AskAsync(location, within, cancellation)).Nodes.Any(node => node.Status.IsPaused))
                {
                    shell.Out.WriteLine("No node that answers is paused. Nothing was done.");
                    return ExitCodes.Success;
                }

                OperationConfirmation.Require(
                    shell,
                    new OperationPlan { Warning = Warning, Confirmation = "resume" },
                    parsed.GetValue(yes)
                );
                if (!await connection.Administration.ResumeAsync(Shell.Operator, cancellation))
                {
                    throw new CommandFailedException(
                        ExitCodes.Unavailable,
                        "The pause has not ended: a group has no leader, or the standby has taken over. See 'lattice status'."
                    );
                }

                shell.Out.WriteLine("The pause has ended.");
                return ExitCodes.Success;
            }
        );
        return command;
    }
}
