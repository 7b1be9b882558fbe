using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Lattice.Archive.Backups;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Cli.Output;
using Lattice.Node.Backup;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice backup</c> of a node or the cluster, and <c>backup verify</c>; also the parent of <c>backup list</c>.</summary>
internal static class BackupCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node to back up");
        var file = new Argument<string>("FILE")
        {
            Description = "Backup to write (.tar.gz), or an address in a bucket. An existing file is replaced when the new one is complete",
        };
        Option<string?> config = CommonOptions.Config();
        Option<bool> json = CommonOptions.Json();
        Option<double> timeout = CommonOptions.Timeout();
        var force = new Option<bool>("--force")
        {
            Description = "Write the backup even if it may be outdated or have transactions in part, for example without a majority",
        };
        Option<string?> key = BackupLocation.KeyFile("Encrypt the backup with this key. Default: [archive] key_file");
        Option<bool> unencrypted = BackupLocation.Unencrypted();
        var clusterFile = new Argument<string>("FILE") { Description = file.Description };

        // A subcommand, because it takes the place of the argument N.
        var cluster = new Command("--cluster", "Writes a backup of all groups to a file, each from one replica, and checks it.")
        {
            clusterFile,
            force,
            key,
            unencrypted,
            config,
            json,
            timeout,
        };
        var command = new Command("backup", "Writes a consistent backup of a running node to a file, and checks it.")
        {
            node,
            file,
            force,
            key,
            unencrypted,
            config,
            json,
            timeout,
            cluster,
            CreateVerify(shell),
            BackupListCommand.Create(shell),
        };
        command.SetAction((parsed, cancellation) => Run(parsed, parsed.GetValue(node), parsed.GetRequiredValue(file), cancellation));
        cluster.SetAction((parsed, cancellation) => Run(parsed, null, parsed.GetRequiredValue(clusterFile), cancellation));
        return command;

        async Task<int> Run(ParseResult parsed, int? source, string path, CancellationToken cancellation)
        {
            using var target = new BackupLocation(shell, parsed, path, cancellation);
            target.Prepare(parsed.GetValue(unencrypted));
            long began = Stopwatch.GetTimestamp();
            ClusterLocation location = ClusterLocator.Of(shell).Locate(parsed.GetValue(config));
            bool isForced = parsed.GetValue(force);
            var within = TimeSpan.FromSeconds(parsed.GetValue(timeout));
            WrittenBackup written =
                ArchiveArguments.ConfiguredStandby(shell, parsed, location) is { } standby
                && await SiteQuery.FindStandbyAsync(location, cancellation) is not null
                    ? await StandbyBackup.WriteAsync(shell, standby, target, isForced, cancellation)
                    : await WriteAsync(shell, location, (source, target, isForced), within, cancellation);

            double seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
            var report = new BackupReport(target.Address, written.Bytes, written.SnapshotBytes, written.Manifest, seconds);
            string outcome = target.IsEncrypted ? "encrypted, written and checked" : "written and checked";
            await PrintAsync(shell, report, parsed.GetValue(json), outcome);
            return ExitCodes.Success;
        }
    }

    private static Command CreateVerify(Shell shell)
    {
        var file = new Argument<string>("FILE") { Description = "Backup to check" };
        Option<bool> json = CommonOptions.Json();
        var command = new Command("verify", "Reads a whole backup and checks its checksums, records and digests. Changes nothing.")
        {
            file,
            json,
            BackupLocation.KeyFile(),
            CommonOptions.Config(),
        };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                using var backup = new BackupLocation(shell, parsed, parsed.GetRequiredValue(file), cancellation);
                return await VerifyAsync(shell, backup, parsed.GetValue(json));
            }
        );
        return command;
    }

    private static async Task<WrittenBackup> WriteAsync(
        Shell shell,
        ClusterLocation location,
        (int? Node, BackupLocation Target, bool IsForced) what,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        await using ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation);
        using var progress = new PassDisplay(shell);

        // This machine's configuration may be that of another cluster, or lack the key that the other nodes have.
        bool mayBeWrongKey = location.Members.Any(member => member.Id == 0) || !what.Target.IsEncrypted;
        var run = new BackupRun(what.Target.Address, what.Target.CreateOutput, cancellation)
        {
            Node = what.Node,
            IsForced = what.IsForced,
            AssumedKeys = mayBeWrongKey ? what.Target.DefaultKeys : null,
            Progress = progress,
        };
        return await run.RunAsync(connection.Client, Shell.Operator, timeout);
    }

    private static async Task<int> VerifyAsync(Shell shell, BackupLocation backup, bool json)
    {
        long began = Stopwatch.GetTimestamp();
        BackupFile file = backup.Fetch();
        if (!file.Exists)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The backup {file.Name} does not exist.");
        }

        try
        {
            BackupReader.Content content = BackupReader.Verify(file);
            await PrintAsync(
                shell,
                new BackupReport(
                    backup.Address,
                    content.Bytes,
                    content.SnapshotBytes,
                    content.Manifest,
                    Stopwatch.GetElapsedTime(began).TotalSeconds
                ),
                json,
                "is valid"
            );
            return ExitCodes.Success;
        }
        catch (BackupDamagedException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, e.Message, e);
        }
    }

    private static async Task PrintAsync(Shell shell, BackupReport report, bool json, string outcome)
    {
        foreach (string notice in report.Backup.Notices)
        {
            await shell.Error.WriteLineAsync($"lattice: {notice}");
        }

        if (json)
        {
            await shell.Out.WriteLineAsync(JsonSerializer.Serialize(report, CliJson.Lines.BackupReport));
            return;
        }

        BackupManifest backup = report.Backup;
        await shell.Out.WriteLineAsync(
            string.Create(
                CultureInfo.InvariantCulture,
                $"Backup {report.File} {outcome}: {backup.Source} of '{backup.Cluster}' "
                    + $"{(backup.MayBeOutdated == true ? "taken at" : "as of")} "
                    + $"{backup.TakenAt:yyyy-MM-dd HH:mm:ss} UTC, {backup.Groups.Count} groups, "
                    + $"{HumanText.Bytes(report.Bytes)}, {report.Seconds:0.0} s."
            )
        );
        uint[] unconfirmed = [.. backup.Groups.Where(g => !g.Confirmed).Select(g => g.Group)];
        if (unconfirmed.Length > 0)
        {
            await shell.Error.WriteLineAsync(
                "lattice: When the backup was taken, no other replica had confirmed the state of group "
                    + $"{string.Join(", ", unconfirmed)}. Only its own digests were checked."
            );
        }
    }
}
