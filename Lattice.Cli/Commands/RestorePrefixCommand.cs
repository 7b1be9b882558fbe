using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Cli.Applications;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Cli.Import;
using Lattice.Cli.Operations;
using Lattice.Core.Replay;
using Lattice.Grains;
using Lattice.Silo.Records;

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
        var exact = new Option<bool>("--exact") { Description = "Also delete the records that did not exist then" };
        var force = new Option<bool>("--force") { Description = "Restore the data of an Orleans application although its silos run" };
        var partial = new Option<bool>("--allow-partial") { Description = "Accept a backup that may have only a part of a transaction" };
        var grain = new Option<string?>("--grain")
        {
            Description = "Only the states, journal and reminders of this Orleans grain. PREFIX is SERVICE/",
            HelpName = "TYPE/KEY",
        };
        var archive = new ArchiveArguments();
        Command command = DataCommand.Create(
            shell,
            "prefix",
            "Writes the records with a prefix from a backup, or from a moment of the archive, into the running cluster.",
            [prefix, file, yes, dryRun, exact, force, partial, grain, archive.At, .. archive.All],
            async (call, cancellation) =>
            {
                byte[] wanted = call.Key(call.Parsed.GetRequiredValue(prefix));
                var run = new Run(call, wanted, call.Parsed.GetValue(dryRun), call.Parsed.GetValue(yes))
                {
                    IsExact = call.Parsed.GetValue(exact),
                    IsForced = call.Parsed.GetValue(force),
                    Grain = call.Parsed.GetValue(grain) is { } id ? new GrainRecords(wanted, id) : null,
                };
                if (call.Parsed.GetValue(file) is { } path)
                {
                    using var location = new BackupLocation(shell, call.Parsed, path, cancellation);
                    using var backup = new BackupRecords(location.Fetch(), shell.Error);
                    if (run.IsExact && backup.Manifest.PartialNotice is not null)
                    {
                        throw new CommandFailedException(
                            ExitCodes.Negative,
                            "--exact would delete the records of the groups that this backup lacks. Use a backup of the cluster."
                        );
                    }

                    if (!run.IsDry && !call.Parsed.GetValue(partial))
                    {
                        RequireWholeTransactions(backup.Manifest);
                    }

                    var stored = new RestorableSource(() => backup.Read(wanted));
                    ArchivedErasures later = await ReadLaterErasuresAsync(call, archive, backup.Manifest, cancellation);
                    later.RequireCertain(backup.Read(wanted).Select(found => found.Key), Moment.Of(backup.Manifest.TakenAt));
                    await stored.LeaveOutErasedAsync(call.Client, later.Listed, backup.Manifest.TakenAt, cancellation);
                    return await run.RestoreAsync(stored, backup.Manifest.Cluster, backup.Manifest.TakenAt, replay: null, cancellation);
                }

                using OpenArchive source = archive.Open(shell, call.Parsed, settings: null, scratch: null, cancellation);
                using RestoredState state = await source.RestoreAsync(call.Parsed.GetValue(archive.At)!.Value);
                var replay = ReplayReport.Of(state);
                shell.Error.WriteLine(replay.Describe());
                var restorable = new RestorableSource(() => state.Records(wanted));
                ArchivedErasures erasures = await source.ReadErasuresAsync();
                erasures.RequireCertain(state.Records(wanted).Select(found => found.Key), Moment.Of(replay.Reached));
                await restorable.LeaveOutErasedAsync(call.Client, erasures.Listed, replay.Reached, cancellation);
                return await run.RestoreAsync(restorable, replay.Cluster, replay.Reached, replay, cancellation);
            }
        );
        archive.RequireOneSource(command, file, allowsFromWithFile: true);
        return command;
    }

    /// <summary>The running cluster only knows its own erasures. Those of another cluster are in that one's archive.</summary>
    private static async Task<ArchivedErasures> ReadLaterErasuresAsync(
        DataInvocation call,
        ArchiveArguments archive,
        BackupManifest backup,
        CancellationToken cancellation
    )
    {
        if (call.Parsed.GetValue(archive.From) is not null)
        {
            using OpenArchive source = archive.Open(call.Shell, call.Parsed, settings: null, scratch: null, cancellation);
            await source.FindClusterAsync(backup.ClusterId);
            return await source.ReadErasuresAsync();
        }

        const string Unknown = "The backup is of another cluster, whose archive lists its later erasures. Give it with --from.";
        bool isOwn = backup.ClusterId == $"{(await call.Client.GetTopologyAsync(cancellation)).ClusterId:x16}";
        return new ArchivedErasures(
            [],
            isOwn || call.Parsed.GetValue(archive.AllowErased) ? null : new ErasureGap(Unknown, ulong.MaxValue)
        );
    }

    private static void RequireWholeTransactions(BackupManifest backup)
    {
        if (backup.PartialNotice is not null || backup.MayHavePartialTransactions == true)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                "This backup may have only a part of a transaction, or of a grain's write. Use a backup of the cluster or the archive, or "
                    + "add --allow-partial. Nothing was changed."
            );
        }
    }

    private sealed record Run(DataInvocation Call, byte[] Prefix, bool IsDry, bool IsAgreed)
    {
        public bool IsExact { get; init; }

        public bool IsForced { get; init; }

        public GrainRecords? Grain { get; init; }

        private string Selection =>
            $"{(Grain is null ? "" : $"of the grain '{ByteText.Escape(Grain.Id)}' ")}whose keys begin with '{ByteText.Escape(Prefix)}'";

        /// <summary>A backup has no <paramref name="replay"/>.</summary>
        public async Task<int> RestoreAsync(
            RestorableSource restorable,
            string cluster,
            DateTimeOffset at,
            ReplayReport? replay,
            CancellationToken cancellation
        )
        {
            var clock = new ClusterClock(TimeProvider.System);
            await clock.SetAsync(Call.Client, Call.Shell.Error, cancellation);
            var records = new PrefixRestore(Call.Client, clock, Prefix, restorable.Read) { IsExact = IsExact, Grain = Grain };
            string source = replay is null ? "backup" : "archive";
            bool compares = IsDry || IsExact || replay is not null;
            PrefixDifference? difference = compares ? await records.CompareAsync(cancellation) : null;

            // A source without the prefix is more likely the wrong one than a wish to delete everything.
            bool deletes = IsExact && difference is { Newer: > 0 } && records.HasPrefix;
            (long written, long deleted) = (0, 0);
            if (!IsDry && (deletes || difference is not { Missing: 0, Changed: 0 } || records.HasQueues()))
            {
                string warning = string.Create(
                    CultureInfo.InvariantCulture,
                    $"{(difference is null ? "" : $"{difference.Describe()}.\n")}This resets the records {Selection} to their values in "
                        + $"'{cluster}' at {at:yyyy-MM-dd HH:mm:ss} UTC. Later changes to them are lost. "
                        + $"Records that are not in the {source}{(IsExact ? ", or have expired there, are deleted" : " stay")}."
                );
                OperationConfirmation.Require(Call.Shell, new OperationPlan { Warning = warning, Confirmation = "yes" }, IsAgreed);
                foreach (string service in IsForced || Grain is not null ? [] : records.FindApplications())
                {
                    await new RunningSilos(Call.Client, TimeProvider.System, Call.Shell.Error).RequireNoneAsync(service, cancellation);
                }

                (written, deleted) = await records.WriteAsync(skipsUnchanged: compares, Call.Shell.Error, cancellation);
            }

            // Grains have no leased records.
            long leased = Grain is null ? restorable.Leased : 0;
            if (leased > 0)
            {
                Call.Shell.Error.WriteLine($"lattice: {ImportReport.LeasedNotice}: {leased}.");
            }

            bool hasRecords = deletes || written > 0 || difference is not (null or { Missing: 0, Changed: 0, Unchanged: 0 });
            PrefixReport report = PrefixReport.Of(Prefix, written) with
            {
                Deleted = IsExact ? deleted : null,
                Leased = leased,
                Difference = difference,
                Archive = replay,
            };
            if (Call.Json)
            {
                Call.Shell.Out.WriteLine(JsonSerializer.Serialize(report, CliJson.Lines.PrefixReport));
            }
            else if (hasRecords)
            {
                Call.Shell.Out.WriteLine(Describe(report));
            }
            else
            {
                Call.Shell.Error.WriteLine(
                    $"lattice: The {source} has no records {Selection}{(replay is null ? "" : " at that moment")}; nothing was changed. "
                        + "Expired, leased and erased records do not count."
                );
            }

            return hasRecords ? ExitCodes.Success : ExitCodes.Negative;
        }

        private static string Describe(PrefixReport report)
        {
            if (report is { Records: 0, Deleted: null or 0 })
            {
                return $"{report.Difference!.Describe()}; nothing was changed";
            }

            string restored = $"restored {report.Records} {(report.Records == 1 ? "record" : "records")}";
            return report.Deleted is { } deleted ? $"{restored}, deleted {deleted}" : restored;
        }
    }
}
