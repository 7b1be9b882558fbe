using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Operations;
using Lattice.Grains;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin audit</c>: lists the events of operations, newest first.</summary>
internal static class AuditCommand
{
    public static Command Create(Shell shell) =>
        OperationHistoryQuery.Create(
            shell,
            new Command("audit", "Shows the audit log: who started which operation, when, and with what result. Newest first."),
            history =>
                JsonSerializer.Serialize(
                    new AuditOutput([.. history.Events.Select(Output)], history.JournalFailure),
                    CliJson.Indented.AuditOutput
                ),
            history => string.Concat(history.Events.Select(Line))
        );

    private static AuditOutputEvent Output(AuditEvent told) =>
        new(told.At, told.Who, told.What, told.Event, told.Detail, told.Operation.ToString("D"));

    private static string Line(AuditEvent told) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{told.At.UtcDateTime:yyyy-MM-dd HH:mm:ss}Z  {told.Who}  {told.What}  "
                + $"{told.Event}{(told.Detail.Length > 0 ? ": " : "")}{told.Detail}\n"
        );
}
