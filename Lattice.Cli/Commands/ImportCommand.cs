using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Applications;
using Lattice.Cli.Cluster;
using Lattice.Cli.Import;
using Lattice.Client;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice import FILE</c>: writes the records of a file into the cluster.</summary>
internal static class ImportCommand
{
    private const string StandardInput = "-";
    private const string ReservedNotice = "records below {etcd}/ were skipped: they are internal. 'lattice backup' saves etcd's keys.";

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
        var command = new Command("import", "Writes the records of a file into the cluster. Existing records are replaced.")
        {
            file,
            from,
            dryRun,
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
                ImportReport report = await ImportAsync(shell, connection.Client, run, reader, cancellation);
                await PrintAsync(shell, report, parsed.GetValue(json), "imported");
                return run.Failure is { } failure ? throw await ExplainAsync(shell, failure, report) : ExitCodes.Success;
            }
        );
        return command;
    }

    private static async Task<ImportReport> ImportAsync(
        Shell shell,
        ILatticeClient client,
        ImportRun run,
        IRecordReader reader,
        CancellationToken cancellation
    )
    {
        var target = new ApplicationWriter(client, shell.Error);
        var writer = new RecordWriter(record =>
            record.IsExpired ? target.DeleteAsync(record.Key) : target.PutAsync(record.Key, record.Value, record.TimeToLive)
        );
        ImportReport report = await run.RunAsync(reader, writer, cancellation);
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
            await shell.Error.WriteLineAsync($"lattice: {run.Reserved} {ReservedNotice}");
        }

        if (run.Live > 0)
        {
            await shell.Error.WriteLineAsync($"lattice: {ApplicationRecords.LiveNotice}: {run.Live}.");
        }

        return report;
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
                        + $"{outcome}{(report.Expired > 0 ? $", {report.Expired} expired and skipped" : "")} "
                        + $"({report.Seconds:0.0} s)."
                )
        );

    /// <summary>Reports the cause, the line, and the command to continue.</summary>
    private static async Task<Exception> ExplainAsync(Shell shell, Exception failure, ImportReport report)
    {
        string next = string.Create(
            CultureInfo.InvariantCulture,
            $"{(report.Records == 0 ? "No record was imported" : $"All records before line {report.NextLine} are imported")}. "
                + $"Continue with: lattice import {report.File} --from {report.NextLine}"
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
