using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Status;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin resume</c>: lets a cluster serve that waits for a promotion, or for a list of erasures.</summary>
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
        Option<bool> allowErased = CommonOptions.AllowErased(
            "Serve after a restore without the list of erasures. Erased grains may be back"
        );
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        var command = new Command("resume", "Lets a cluster serve that has paused for the promotion of its standby, or after a restore.")
        {
            yes,
            allowErased,
            config,
            timeout,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                var within = TimeSpan.FromSeconds(parsed.GetValue(timeout));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, within, cancellation);
                if (parsed.GetValue(allowErased))
                {
                    shell.Out.WriteLine(
                        await connection.Administration.AllowErasedAsync(Shell.Operator, cancellation)
                            ? "The cluster no longer waits for the list. Repeat the erasures that were made after the backup."
                            : "The cluster does not wait for a list of erasures. Nothing was done."
                    );
                    return ExitCodes.Success;
                }

                if (!(await StatusQuery.AskAsync(location, within, cancellation)).Nodes.Any(node => node.Status.IsPaused))
                {
                    shell.Out.WriteLine(
                        "No node that answers has paused for a promotion. Nothing was done. After a restore, add --allow-erased."
                    );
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
