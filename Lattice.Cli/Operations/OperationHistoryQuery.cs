using System.CommandLine;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Grains;

namespace Lattice.Cli.Operations;

/// <summary>Reads the history of operations from a cluster.</summary>
internal static class OperationHistoryQuery
{
    /// <summary>Makes a command print the history, as JSON with <c>--json</c>.</summary>
    public static Command Create(Shell shell, Command command, Func<OperationHistory, string> json, Func<OperationHistory, string> text)
    {
        var options = new OperationOptions();
        command.SetAction(
            async (parsed, cancellation) =>
            {
                OperationHistory history = await AskAsync(shell, options, parsed, cancellation);
                shell.Out.Write(parsed.GetValue(options.Json) ? json(history) + Environment.NewLine : text(history));
            }
        );
        return options.On(command);
    }

    private static async Task<OperationHistory> AskAsync(
        Shell shell,
        OperationOptions options,
        ParseResult parsed,
        CancellationToken cancellation
    )
    {
        ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(options.Config));
        var timeout = TimeSpan.FromSeconds(parsed.GetValue(options.Timeout));
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation, attempt: timeout / 2);
        try
        {
            OperationHistory history = await connection.Administration.OperationsAsync(cancellation);
            if (history.JournalFailure is { } failure)
            {
                shell.Error.WriteLine(
                    $"lattice: The history of operations is unavailable. This list has only those in one node's memory: {failure}"
                );
            }

            return history;
        }
        catch (LatticeUnavailableException e)
        {
            throw new CommandFailedException(ExitCodes.Unavailable, ClusterConnection.DescribeFailure(location), e);
        }
    }
}
