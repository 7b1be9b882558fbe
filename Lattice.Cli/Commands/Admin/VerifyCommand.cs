using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Grains;
using Lattice.Protocol.Threading;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin verify N</c>: reads and checks all data of a node.</summary>
internal static class VerifyCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node");
        var options = new OperationOptions();
        var command = new Command(
            "verify",
            "Reads and checks all data of a node: state, cache, log and snapshot files. The node stops if it finds a difference."
        )
        {
            node,
        };
        command.SetAction((parsed, cancellation) => RunAsync(shell, options, parsed, parsed.GetValue(node), cancellation));
        return options.On(command);
    }

    private static async Task<int> RunAsync(
        Shell shell,
        OperationOptions options,
        ParseResult parsed,
        int node,
        CancellationToken cancellation
    )
    {
        ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(options.Config));
        (TimeSpan timeout, bool json) = (TimeSpan.FromSeconds(parsed.GetValue(options.Timeout)), parsed.GetValue(options.Json));
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation);
        var poll = new RetryTimer(TimeProvider.System, Timeout.InfiniteTimeSpan, cancellation);
        VerifyProgress begun = await connection.Administration.VerifyAsync(node, begin: true, cancellation);
        var progress = new TransferProgress(shell, $"Verifying node {node}");
        VerifyProgress now = begun;
        while (now.Failure is null && now.Difference is null && now.Completed < begun.Round)
        {
            await poll.NextAsync();
            now = await connection.Administration.VerifyAsync(node, begin: false, cancellation);
            progress.Report(now.Bytes, now.Part.Length > 0 ? $"{now.Part} ({now.PartsDone + 1} of {now.Parts})" : "");
        }

        progress.Done();
        if (now.Failure is { } failure)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                begun.Failure is null
                    ? $"Node {node} stopped answering during the verification. If it found a difference, it has stopped; "
                        + $"see its log. {failure}"
                    : $"Nothing was verified. {failure}"
            );
        }

        var report = new VerifyReport(node, now.Difference is null, now.Difference, now.Bytes, poll.Elapsed.TotalSeconds);
        await PrintAsync(shell, report, json);
        return report.Sound ? ExitCodes.Success : ExitCodes.Negative;
    }

    private static async Task PrintAsync(Shell shell, VerifyReport report, bool json)
    {
        string text =
            json ? JsonSerializer.Serialize(report, CliJson.Lines.VerifyReport)
            : report.Difference is { } difference
                ? $"Node {report.Node} has wrong data: {difference} It stops, and writes divergence-report.json to its data "
                    + "directory. The report says what to do."
            : string.Create(
                CultureInfo.InvariantCulture,
                $"Node {report.Node} has correct data: {HumanText.Bytes(report.Bytes)} read and checked in {report.Seconds:0.0} s."
            );
        await shell.Out.WriteLineAsync(text);
    }
}

/// <summary>
/// JSON output of <c>lattice admin verify</c>, documented in <c>docs/json-output.md</c>. Fields may be added, never changed or removed.
/// </summary>
internal sealed record VerifyReport(int Node, bool Sound, string? Difference, long Bytes, double Seconds);
