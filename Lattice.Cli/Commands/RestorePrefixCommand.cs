using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Archive.Replay;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Grains;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice restore prefix PREFIX</c>: writes selected records of a backup or of the archive into a running cluster.</summary>
internal static class RestorePrefixCommand
{
    public static Command Create(Shell shell)
    {
        var prefix = new Argument<string>("PREFIX") { Description = "Prefix of the keys to restore" };
        var file = new Argument<string?>("FILE") { Description = "Backup of the cluster or of a node", Arity = ArgumentArity.ZeroOrOne };
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only count the differences" };
        var archive = new ArchiveArguments();
        Command command = DataCommand.Create(
            shell,
            "prefix",
            "Writes the records with a prefix from a backup, or from a moment of the archive, into the running cluster.",
            [prefix, file, yes, dryRun, archive.At, .. archive.All],
            async (call, cancellation) =>
            {
                byte[] wanted = call.Key(call.Parsed.GetRequiredValue(prefix));
                var run = new Run(call, wanted, call.Parsed.GetValue(dryRun), call.Parsed.GetValue(yes));
                if (call.Parsed.GetValue(file) is { } path)
                {
                    using var location = new BackupLocation(shell, call.Parsed, path, cancellation);
                    using var backup = new BackupRecords(await location.FetchAsync(), shell.Error);
                    var records = new PrefixRestore(call.Client, wanted, now => backup.Read(wanted, now));
                    return await run.RestoreAsync(records, backup.Manifest.Cluster, backup.Manifest.TakenAt, replay: null, cancellation);
                }

                using OpenArchive source = archive.Open(shell, call.Parsed, settings: null, scratch: null, cancellation);
                using RestoredState state = await source.RestoreAsync(call.Parsed.GetValue(archive.At)!.Value);
                var replay = ReplayReport.Of(state);
                await shell.Error.WriteLineAsync(replay.Describe());
                return await run.RestoreAsync(
                    PrefixRestore.Of(call.Client, wanted, state),
                    replay.Cluster,
                    replay.Reached,
                    replay,
                    cancellation
                );
            }
        );
        archive.RequireOneSource(command, file);
        return command;
    }

    private sealed record Run(DataInvocation Call, byte[] Prefix, bool IsDry, bool IsAgreed)
    {
        /// <summary>A backup has no <paramref name="replay"/>.</summary>
        public async Task<int> RestoreAsync(
            PrefixRestore records,
            string cluster,
            DateTimeOffset at,
            ReplayReport? replay,
            CancellationToken cancellation
        )
        {
            string source = replay is null ? "backup" : "archive";
            string which = $"whose keys begin with '{ByteText.Escape(Prefix)}'";
            PrefixDifference? difference = IsDry || replay is not null ? await records.CompareAsync(cancellation) : null;
            long restored = 0;
            if (!IsDry && difference is not { Missing: 0, Changed: 0 })
            {
                string warning = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{(difference is null ? "" : $"{difference.Describe()}.\n")}This resets the records {which} to their values in "
                        + $"'{cluster}' at {at:yyyy-MM-dd HH:mm:ss} UTC. Later changes to them are lost. "
                        + $"Records that are not in the {source} stay."
                );
                OperationConfirmation.Require(Call.Shell, new OperationPlan { Warning = warning, Confirmation = "yes" }, IsAgreed);
                restored = await records.WriteAsync(skipsUnchanged: replay is not null, cancellation);
            }

            bool hasRecords = restored > 0 || difference is not (null or { Missing: 0, Changed: 0, Unchanged: 0 });
            PrefixReport report = PrefixReport.Of(Prefix, restored) with { Difference = difference, Archive = replay };
            await (
                Call.Json ? Call.Shell.Out.WriteLineAsync(JsonSerializer.Serialize(report, CliJson.Lines.PrefixReport))
                : !hasRecords ? Call.Shell.Error.WriteLineAsync($"lattice: The {source} has no records {which}; nothing was changed.")
                : restored == 0 ? Call.Shell.Out.WriteLineAsync($"{difference!.Describe()}; nothing was changed")
                : Call.Shell.Out.WriteLineAsync(
                    string.Create(CultureInfo.InvariantCulture, $"restored {restored} {(restored == 1 ? "record" : "records")}")
                )
            );
            return hasRecords ? ExitCodes.Success : ExitCodes.Negative;
        }
    }
}
