using System.CommandLine;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice get KEY</c>: prints a value unchanged.</summary>
internal static class GetCommand
{
    public static Command Create(Shell shell)
    {
        var key = new Argument<string>("KEY") { Description = "The key" };
        return DataCommand.Create(
            shell,
            "get",
            "Prints the value of a key unchanged. Exit code 1 if there is no record.",
            [key],
            async (call, cancellation) =>
            {
                byte[] wanted = call.Key(call.Parsed.GetRequiredValue(key));
                LatticeRecord? record = await call.Client.GetAsync(wanted, cancellation: cancellation);
                if (call.Json)
                {
                    RecordReport report = RecordReport.Of(wanted) with
                    {
                        Found = record is not null,
                        Revision = record?.Revision,
                        Expires = record?.ExpiresAt,
                    };
                    await call.PrintAsync(record is null ? report : report.WithValue(record.Value.Span));
                    return record is null ? ExitCodes.Negative : ExitCodes.Success;
                }

                if (record is null)
                {
                    call.Shell.Error.WriteLine($"lattice: There is no record '{ByteText.Escape(wanted)}'.");
                    return ExitCodes.Negative;
                }

                await call.PrintAsync(record.Value, cancellation);
                return ExitCodes.Success;
            }
        );
    }
}
