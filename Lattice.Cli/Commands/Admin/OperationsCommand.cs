using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Operations;
using Lattice.Grains;
using Lattice.Silo.Status;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin operations</c>: lists running and recent operations, newest first.</summary>
internal static class OperationsCommand
{
    public static Command Create(Shell shell) =>
        OperationHistoryQuery.Create(
            shell,
            new Command("operations", "Shows running and recent operations, newest first."),
            history =>
                JsonSerializer.Serialize(
                    new OperationsOutput([.. history.Operations.Select(OperationOutput.Of)], history.JournalFailure),
                    CliJson.Indented.OperationsOutput
                ),
            history => string.Concat(history.Operations.Select(Text))
        );

    private static string Word(OperationReport report) =>
        report is { HasEnded: true, CancelledBy: not null } ? "cancelled" : OperationOutput.Word(report.State);

    private static string Text(OperationReport report)
    {
        TimeSpan took = (report.EndedAt ?? DateTimeOffset.UtcNow) - report.BeganAt;
        string head = string.Create(
            CultureInfo.InvariantCulture,
            $"{report.BeganAt.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z  {Word(report), -9}  {report.Request.Title}  "
                + $"({report.Request.Who}, {took.TotalSeconds:0.0} s)  {OperationRunner.ShortId(report)}\n"
        );
        IEnumerable<string> steps =
            report.State == OperationState.Done ? [] : report.Steps.Select(s => $"    {OperationProgress.Line(s)}\n");
        head += report.Request.Reason is { } reason ? $"    {reason}\n" : "";
        return head + string.Concat(steps) + (report.Failure is { } failure ? $"    {failure}\n" : "");
    }
}
