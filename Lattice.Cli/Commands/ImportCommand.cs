using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Applications;
using Lattice.Cli.Cluster;
using Lattice.Cli.Import;
using Lattice.Client;
using Lattice.Client.Core.Applications;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice import FILE</c>: writes the records of a file into the cluster.</summary>
internal static class ImportCommand
{
    private const string StandardInput = "-";
    private const string ReservedNotice = "records below {etcd}/ were skipped: they are internal. 'lattice backup' saves etcd's keys.";
    private const string ConflictAdvice =
        "The listed records were not imported. To write those that may have been deleted, repeat the import with --recreate. "
        + "To replace newer values, remove the other lines from the file, and import it with --overwrite.";
    private const string ErasedAdvice =
        "The records of erased grains were not imported. If they belong to new customers with the same ids, add --allow-erased.";

    public static Command Create(Shell shell)
    {
        var file = new Argument<string>("FILE")
        {
            Description =
                "Output of 'lattice scan --json', or a table (CSV, TSV) with the columns key, value and optionally ttl; "
                + "- reads standard input",
        };
        var from = new Option<long>("--from")
        {
            Description = "First line to import. An interrupted import prints the line to continue with",
            HelpName = "LINE",
            DefaultValueFactory = _ => 1,
        };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only check the file. Needs no cluster" };
        var recreate = new Option<bool>("--recreate") { Description = "Also write abandoned records that may have been deleted since" };
        var overwrite = new Option<bool>("--overwrite") { Description = "Write all abandoned records, also over newer values" };
        Option<bool> allowErased = CommonOptions.AllowErased("Also write the records of grains that the cluster has erased");
        Option<string?> config = CommonOptions.Config();
        Option<double> timeout = CommonOptions.Timeout();
        Option<bool> json = CommonOptions.Json();
        from.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<long>() < 1)
            {
                result.AddError("--from has to be a line number, from 1.");
            }
        });
        var command = new Command(
            "import",
            "Writes the records of a file into the cluster. Existing records are replaced, but not by older, abandoned ones."
        )
        {
            file,
            from,
            dryRun,
            recreate,
            overwrite,
            allowErased,
            json,
            timeout,
            config,
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                string name = parsed.GetRequiredValue(file);
                var clock = new ClusterClock(TimeProvider.System);
                await using IRecordReader reader = await OpenAsync(shell, name, clock, cancellation);
                if (parsed.GetValue(dryRun))
                {
                    ImportReport found = await ImportCheck.RunAsync(shell, name, reader, parsed.GetValue(from), cancellation);
                    await PrintAsync(shell, found, parsed.GetValue(json), "can be imported");
                    return found.Complete ? ExitCodes.Success : ExitCodes.Negative;
                }

                ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
                await using ClusterConnection connection = await ClusterConnection.OpenAsync(
                    location,
                    TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                    cancellation
                );
                await clock.SetAsync(connection.Client, shell.Error, cancellation);
                var run = new ImportRun(name, parsed.GetValue(from), new ImportProgress(shell, name));
                var target = new ApplicationWriter(connection.Client, shell.Error);
                ulong cluster = (await connection.Client.GetTopologyAsync(cancellation)).ClusterId;
                AbandonedImport? abandoned = parsed.GetValue(overwrite)
                    ? null
                    : new AbandonedImport(connection.Client, target, cluster, name, shell.Error) { Recreates = parsed.GetValue(recreate) };
                ErasedImport? erased = parsed.GetValue(allowErased) ? null : new ErasedImport(connection.Client, name, shell.Error);
                ImportReport report = await ImportAsync(shell, target, abandoned, erased, run, reader, cancellation);
                await PrintAsync(shell, report, parsed.GetValue(json), "imported");
                if (run.Failure is { } failure)
                {
                    string flags = string.Concat(
                        new[] { recreate, overwrite, allowErased }.Where(parsed.GetValue).Select(flag => $" {flag.Name}")
                    );
                    throw await ExplainAsync(shell, failure, report, flags);
                }

                string advice = $"{(report.Conflicts > 0 ? ConflictAdvice : "")} {(report.Erased > 0 ? ErasedAdvice : "")}".Trim();
                return advice.Length == 0 ? ExitCodes.Success : throw new CommandFailedException(ExitCodes.Negative, advice);
            }
        );
        return command;
    }

    private static async Task<ImportReport> ImportAsync(
        Shell shell,
        ApplicationWriter target,
        AbandonedImport? abandoned,
        ErasedImport? erased,
        ImportRun run,
        IRecordReader reader,
        CancellationToken cancellation
    )
    {
        ImportReport report = await run.RunAsync(reader, new RecordWriter(WriteAsync), cancellation);
        try
        {
            await target.FinishAsync();
        }
        catch (LatticeException e) when (e is not LatticeAccessException)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                $"The stream queues and indexes of Orleans applications could not be updated: {e.Message} Repeat the whole import.",
                e
            );
        }

        if (run.Reserved > 0)
        {
            shell.Error.WriteLine($"lattice: {run.Reserved} {ReservedNotice}");
        }

        if (run.Live > 0)
        {
            shell.Error.WriteLine($"lattice: {ApplicationRecords.LiveNotice}: {run.Live}.");
        }

        report = report with { Conflicts = abandoned?.Conflicts ?? 0, Erased = erased?.Skipped ?? 0 };
        return report with { Records = Math.Max(0, report.Records - report.Conflicts - report.Erased) };

        async Task WriteAsync(ImportRecord read)
        {
            if (read.IsExpired)
            {
                await target.DeleteAsync(read.Key);
            }
            else if ((erased is null ? read : await erased.FilterAsync(read)) is { } record)
            {
                await (
                    abandoned is not null && record is { Abandoned: { } origin, Role: not RecordRole.QueuePosition }
                        ? abandoned.WriteAsync(record, origin)
                        : target.PutAsync(record.Key, record.Value, record.TimeToLive)
                );
            }
        }
    }

    private static Task<IRecordReader> OpenAsync(Shell shell, string file, TimeProvider clock, CancellationToken cancellation)
    {
        try
        {
            return ImportSource.OpenAsync(file == StandardInput ? shell.OpenInput() : File.OpenRead(file), clock, cancellation);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The file {file} cannot be read: {e.Message} Nothing was imported.", e);
        }
    }

    private static Task PrintAsync(Shell shell, ImportReport report, bool json, string outcome) =>
        shell.Out.WriteLineAsync(
            json
                ? JsonSerializer.Serialize(report, CliJson.Lines.ImportReport)
                : string.Create(
                    CultureInfo.InvariantCulture,
                    $"{report.Records} {(report.Records == 1 ? "record" : "records")} "
                        + $"{outcome}{Count(report.Expired, "expired and skipped")}{Count(report.Leased, "with a lease and skipped")}"
                        + $"{Count(report.Conflicts, "in conflict and skipped")}{Count(report.Erased, "of erased grains and skipped")} "
                        + $"({report.Seconds:0.0} s)."
                )
        );

    private static string Count(long records, string outcome) =>
        records == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $", {records} {outcome}");

    /// <summary>Reports the cause, the line, and the command to continue.</summary>
    private static async Task<Exception> ExplainAsync(Shell shell, Exception failure, ImportReport report, string flags)
    {
        bool hasBegun = report.Records + report.Conflicts + report.Erased > 0;
        string next = string.Create(
            CultureInfo.InvariantCulture,
            $"{(hasBegun ? $"All records before line {report.NextLine} are imported" : "No record was imported")}. "
                + $"Continue with: lattice import {report.File} --from {report.NextLine}{flags}"
        );
        string where = string.Create(CultureInfo.InvariantCulture, $"{report.File}:{report.NextLine}: ");
        if (failure is OperationCanceledException or LatticeAccessException)
        {
            await shell.Error.WriteLineAsync($"lattice: {next}");
        }

        return failure switch
        {
            ImportLineException e => new CommandFailedException(ExitCodes.Negative, $"{e.In(report.File)}\nCorrect it. {next}", e),
            LatticeAccessException => failure,
            LatticeRequestException e => new CommandFailedException(ExitCodes.Negative, $"{where}{e.Message}\nCorrect it. {next}", e),
            LatticeException e => new CommandFailedException(ExitCodes.Unavailable, $"{e.Message}\n{next}", e),
            IOException e => new CommandFailedException(
                ExitCodes.Negative,
                $"{where}The rest of the file cannot be read: {e.Message}\n{next}",
                e
            ),
            _ => failure,
        };
    }
}
