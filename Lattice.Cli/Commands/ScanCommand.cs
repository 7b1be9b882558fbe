using System.CommandLine;
using System.Text.Json;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Silo.Records;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice scan [PREFIX]</c>: prints records in the order of their keys.</summary>
internal static class ScanCommand
{
    public static Command Create(Shell shell)
    {
        var prefix = new Argument<string?>("PREFIX") { Description = "Only keys with this prefix", Arity = ArgumentArity.ZeroOrOne };
        var from = new Option<string?>("--from") { Description = "First key, inclusive", HelpName = "KEY" };
        var to = new Option<string?>("--to") { Description = "Last key, exclusive", HelpName = "KEY" };
        var limit = new Option<int?>("--limit") { Description = "Maximum number of records", HelpName = "COUNT" };
        var keysOnly = new Option<bool>("--keys-only") { Description = "Omit the values" };
        Command command = DataCommand.Create(
            shell,
            "scan",
            "Prints records in the order of their keys, one per line: key, tab, value. Control characters are escaped.",
            [prefix, from, to, limit, keysOnly],
            async (call, cancellation) =>
            {
                bool onlyKeys = call.Parsed.GetValue(keysOnly);
                (ReadOnlyMemory<byte> first, ReadOnlyMemory<byte> end) = call.Parsed.GetValue(prefix) is { } begin
                    ? KeyRange.Prefix(call.Key(begin))
                    : new KeyRange(Bound(call, from), Bound(call, to));
                int left = call.Parsed.GetValue(limit) ?? int.MaxValue;
                var lines = new LineBuffer(call.Shell);
                await using (lines)
                {
                    await foreach (ScannedRecord record in call.Client.ScanAsync(first, end, onlyKeys, cancellation: cancellation))
                    {
                        await PrintAsync(lines, record, onlyKeys, call.Json);
                        if (--left == 0)
                        {
                            break;
                        }
                    }
                }

                return ExitCodes.Success;
            }
        );
        command.Validators.Add(result =>
        {
            if (
                result.GetResult(prefix) is { Tokens.Count: > 0 }
                && (result.GetResult(from) is not null || result.GetResult(to) is not null)
            )
            {
                result.AddError("Give PREFIX, or --from and --to, not both.");
            }
        });
        limit.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int?>() is < 1)
            {
                result.AddError("--limit has to be at least 1.");
            }
        });
        return command;
    }

    /// <summary>Prints a record on one line.</summary>
    public static Task PrintAsync(LineBuffer lines, ScannedRecord record, bool onlyKeys, bool json)
    {
        if (json)
        {
            var report = RecordReport.Of(record, hasValue: !onlyKeys);
            return lines.WriteLineAsync(JsonSerializer.Serialize(report, CliJson.Lines.RecordReport));
        }

        string key = ByteText.Escape(record.Key.Span);
        return lines.WriteLineAsync(onlyKeys ? key : $"{key}\t{ByteText.Escape(record.Record.Value.Span)}");
    }

    private static byte[] Bound(DataInvocation call, Option<string?> option) =>
        call.Parsed.GetValue(option) is { } text ? call.Key(text) : [];
}
