using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin incidents</c>: lists when replicas differed, newest first.</summary>
internal static class IncidentsCommand
{
    public static Command Create(Shell shell)
    {
        var options = new OperationOptions();
        Command command = options.On(new Command("incidents", "Shows when replicas differed, with cause and outcome. Newest first."));
        command.SetAction(
            async (parsed, cancellation) =>
            {
                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(options.Config));
                IncidentHistory history = await AskAsync(location, TimeSpan.FromSeconds(parsed.GetValue(options.Timeout)), cancellation);
                shell.Out.Write(
                    parsed.GetValue(options.Json)
                        ? JsonSerializer.Serialize(IncidentsReport.Of(history), CliJson.Indented.IncidentsReport) + Environment.NewLine
                        : string.Concat(history.Incidents.Select(IncidentReport.Text))
                );
                if (history.StorageFailure is { } failure)
                {
                    shell.Error.WriteLine(
                        $"lattice: The stored incidents are unavailable. This list has only those in the verifiers' memory: {failure}"
                    );
                }

                if (history.SilentGroups.Count == 0)
                {
                    return ExitCodes.Success;
                }

                shell.Error.WriteLine(
                    $"lattice: The verifier of group {string.Join(", ", history.SilentGroups)} did not answer, so its "
                        + "incidents are missing. Repeat the command in a moment: if its node is lost, the verifier moves "
                        + "to another one."
                );
                return ExitCodes.Unavailable;
            }
        );
        return command;
    }

    private static async Task<IncidentHistory> AskAsync(ClusterLocation location, TimeSpan timeout, CancellationToken cancellation)
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation, attempt: timeout / 2);
        try
        {
            return await connection.Administration.IncidentsAsync(cancellation);
        }
        catch (LatticeUnavailableException e)
        {
            throw new CommandFailedException(ExitCodes.Unavailable, ClusterConnection.DescribeFailure(location), e);
        }
    }
}
