using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Cli.Archives;
using Lattice.Cli.Cluster;
using Lattice.Cli.Operations;
using Lattice.Cli.Output;
using Lattice.Cli.Status;
using Lattice.Client;
using Lattice.Core.Replay;
using Lattice.Grains;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice archive</c>: reads the continuous archive. Only <c>snapshot</c> needs a cluster.</summary>
internal static class ArchiveCommand
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    public static Command Create(Shell shell) =>
        new("archive", "Lists, checks and reads the continuous archive. 'lattice restore' restores from it.")
        {
            CreateList(shell),
            CreateVerify(shell),
            ArchiveHistoryCommand.Create(shell),
            CreateExport(shell),
            CreateSnapshot(shell),
        };

    /// <summary>Adds the common options and the action, which gets the archive and whether to print JSON.</summary>
    public static Command Complete(
        Shell shell,
        Command command,
        ArchiveArguments archive,
        Func<ParseResult, OpenArchive, bool, Task<int>> run,
        bool replays = true
    )
    {
        Option<bool> json = CommonOptions.Json();
        Array.ForEach([.. replays ? archive.All : [archive.From, archive.KeyFile], json, CommonOptions.Config()], command.Add);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using OpenArchive source = archive.Open(shell, parsed, settings: null, scratch: null, cancellation);
                return await run(parsed, source, parsed.GetValue(json));
            }
        );
        return command;
    }

    private static Command CreateList(Shell shell) =>
        Complete(
            shell,
            new Command("list", "Prints the timelines, each with the ranges of time that it can restore."),
            new ArchiveArguments(),
            async (_, source, json) =>
            {
                var inventories = new List<TimelineInventory>();
                foreach (TimelineRange range in await source.ListAsync())
                {
                    inventories.Add(await TimelineInventory.OfAsync(range.Timeline));
                }

                List<TimelineReport> timelines = inventories.ConvertAll(TimelineReport.Of);
                IEnumerable<string> lines = json
                    ? timelines.Select(timeline => JsonSerializer.Serialize(timeline, CliJson.Lines.TimelineReport))
                    : timelines.SelectMany(InventoryText.Rows).Prepend(InventoryText.Heading);
                await shell.Out.WriteLineAsync(string.Join(shell.Out.NewLine, lines));
                foreach (TimelineInventory inventory in inventories)
                {
                    await InventoryText.PrintDamageAsync(shell, inventory);
                }

                return source.HasWarned || timelines.Exists(timeline => timeline.Damage is not null)
                    ? ExitCodes.Negative
                    : ExitCodes.Success;
            },
            replays: false
        );

    private static Command CreateVerify(Shell shell)
    {
        var archive = new ArchiveArguments();
        var all = new Option<bool>("--all") { Description = "Also read the objects that the last verification has read" };
        var standbySource = new Option<string?>("--standby-source")
        {
            Description = "The other site's archive. A standby of that site has nothing to verify. Default: [standby] source",
            HelpName = "TARGET",
        };
        return Complete(
            shell,
            new Command("verify", "Restores the newest moment, compares it with the cluster's digests, and checks the older objects.")
            {
                archive.At,
                all,
                standbySource,
            },
            archive,
            async (parsed, source, json) =>
            {
                if (parsed.GetValue(archive.At) is not { } atMs)
                {
                    using OpenArchive? followed = archive.OpenStandbySource(shell, parsed, source, parsed.GetValue(standbySource));
                    if (followed is not null && source.OnlyTimeline is null && await IsOfStandbyAsync(source, followed))
                    {
                        await shell.Error.WriteLineAsync(
                            $"lattice: Nothing was verified, because this site is a standby. Its primary writes to {followed.Address}."
                        );
                        return ExitCodes.Success;
                    }

                    var verification = new ArchiveVerification(shell, source, report => PrintAsync(shell, report, json))
                    {
                        ReadsAll = parsed.GetValue(all),
                        ClusterId = source is { IsConfigured: true, OnlyTimeline: null } ? await AskClusterIdAsync(shell, parsed) : null,
                    };
                    return await verification.RunAsync() ? ExitCodes.Success : ExitCodes.Negative;
                }

                if (parsed.GetValue(all))
                {
                    throw new CommandFailedException(ExitCodes.Usage, "Give --all for the whole archive, or --at for one moment.");
                }

                // One moment says nothing about the other objects, so it is not recorded.
                using RestoredState state = await source.RestoreAsync(atMs);
                state.CheckRecords();
                await PrintAsync(shell, ReplayReport.Of(state), json);
                return source.HasWarned ? ExitCodes.Negative : ExitCodes.Success;
            }
        );
    }

    private static Task<bool> IsOfStandbyAsync(OpenArchive own, OpenArchive followed) =>
        StandbyArchives.IsOfStandbyAsync(own.Root, followed.Root, Moment.Of(TimeProvider.System.GetUtcNow()));

    /// <summary>An archive has to be verifiable without its cluster, so this never fails.</summary>
    private static async Task<ulong?> AskClusterIdAsync(Shell shell, ParseResult parsed)
    {
        string reason = "No node has answered.";
        try
        {
            ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue<string?>("--config"));
            if (await StatusQuery.AskAsync(location, StatusTimeout, CancellationToken.None) is { ClusterId: not 0 and var id })
            {
                return id;
            }
        }
        catch (Exception e) when (e is CommandFailedException or LatticeAccessException)
        {
            reason = e.Message;
        }

        await shell.Error.WriteLineAsync($"lattice: It is not checked whether the archive is that of the running cluster. {reason}");
        return null;
    }

    private static Command CreateSnapshot(Shell shell) =>
        OperationCommand.Create(
            shell,
            new Command("snapshot", "Lets the cluster add a snapshot to its archive now. Later moments then need no earlier object."),
            _ => new(OperationCommand.NewRequest(OperationKind.ArchiveSnapshot, "archive snapshot"), DescribeSnapshot)
        );

    private static string DescribeSnapshot(OperationReport report) =>
        $"The archive has a snapshot of {report.Facts["takenAt"]}: "
        + $"{HumanText.Bytes(long.Parse(report.Facts["bytes"], CultureInfo.InvariantCulture))}.";

    private static Command CreateExport(Shell shell)
    {
        var file = new Argument<string>("FILE") { Description = "Backup to write (.tar.gz). It is encrypted with the archive's key" };
        Option<bool> unencrypted = BackupLocation.Unencrypted();
        var archive = new ArchiveArguments { At = { Required = true } };
        return Complete(
            shell,
            new Command("export", "Writes a moment of the archive as a backup of the cluster.") { file, archive.At, unencrypted },
            archive,
            async (parsed, source, json) =>
            {
                string path = parsed.GetRequiredValue(file);
                if (TargetAddress.IsBucket(path))
                {
                    throw new CommandFailedException(ExitCodes.Usage, $"'{path}' is in a bucket. Give the name of a local file.");
                }

                ArchivedMoment moment = await source.FindAsync(parsed.GetValue(archive.At)!.Value);
                await PrintAsync(shell, await source.ExportAsync(moment, path, encrypts: !parsed.GetValue(unencrypted)), json);
                return ExitCodes.Success;
            }
        );
    }

    private static Task PrintAsync(Shell shell, ReplayReport report, bool json) =>
        shell.Out.WriteLineAsync(json ? JsonSerializer.Serialize(report, CliJson.Lines.ReplayReport) : report.Describe());
}
