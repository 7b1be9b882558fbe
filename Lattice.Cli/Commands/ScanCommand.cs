using System.CommandLine;
using Lattice.Cli.Export;
using Lattice.Cli.Output;
using Lattice.Client;
using Lattice.Grains.Requests;
using Microsoft.Data.Sqlite;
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
            "Prints records in the order of their keys, one per line: key, tab, value. Control characters are escaped. "
                + "With --json, it is an export of one moment.",
            [prefix, from, to, limit, keysOnly],
            async (call, cancellation) =>
            {
                KeyRange range = call.Parsed.GetValue(prefix) is { } begin
                    ? KeyRange.Prefix(call.Key(begin))
                    : new KeyRange(Bound(call, from), Bound(call, to));
                bool onlyKeys = call.Parsed.GetValue(keysOnly);
                if (call.Json && !onlyKeys)
                {
                    await ExportAsync(call, range, call.Parsed.GetValue(limit), cancellation);
                }
                else
                {
                    await ListAsync(call, range, call.Parsed.GetValue(limit), onlyKeys, cancellation);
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

    private static async Task ListAsync(DataInvocation call, KeyRange range, int? limit, bool onlyKeys, CancellationToken cancellation)
    {
        IAsyncEnumerable<ScannedRecord> records = call.Client.ScanAsync(range.From, range.To, onlyKeys, cancellation: cancellation);
        await using var lines = new LineBuffer(call.Shell);
        await foreach (ScannedRecord record in limit is { } count ? records.Take(count) : records)
        {
            await new ExportedRecord(record).PrintAsync(lines, onlyKeys, call.Json);
        }
    }

    /// <summary>Reads all records before it prints the first, so a slow reader does not matter, and a failure prints none.</summary>
    private static async Task ExportAsync(DataInvocation call, KeyRange range, int? limit, CancellationToken cancellation)
    {
        if (!range.Contains(range.From.Span))
        {
            return;
        }

        try
        {
            using var table = new ExportTable();
            var export = new RangeExport(call.Client, range, table);
            await (limit is { } count ? export.ReadFirstAsync(count, cancellation) : export.ReadAsync(cancellation));
            await using var lines = new LineBuffer(call.Shell);
            foreach (ExportedRecord record in table.Read().Take(limit ?? int.MaxValue))
            {
                cancellation.ThrowIfCancellationRequested();
                await record.PrintAsync(lines, onlyKeys: false, json: true);
            }
        }
        catch (SqliteException e)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The temporary file of the export cannot be used: {e.Message} Set TMPDIR to a folder with free space for all records.",
                e
            );
        }
    }

    private static byte[] Bound(DataInvocation call, Option<string?> option) =>
        call.Parsed.GetValue(option) is { } text ? call.Key(text) : [];
}
