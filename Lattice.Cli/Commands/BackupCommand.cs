using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Cli.Output;
using Lattice.Client.Groups;
using Lattice.Core.State;
using Lattice.Core.Threading;

namespace Lattice.Cli.Commands;

/// <summary><c>lattice backup</c> of a node or the cluster, and <c>backup verify</c>; also the parent of <c>backup list</c>.</summary>
internal static class BackupCommand
{
    // Bytes between two flushes. A single flush at the end of a large backup would delay the log of a node on the same disk.
    private const long FlushedTogether = 16 << 20;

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
        Option<string?> key = BackupLocation.KeyFile("Encrypt the backup with this key. Default in a bucket: [archive] key_file");
        var clusterFile = new Argument<string>("FILE") { Description = file.Description };

        // A subcommand, because it takes the place of the argument N.
        var cluster = new Command("--cluster", "Writes a backup of all groups to a file, each from one replica, and checks it.")
        {
            clusterFile,
            force,
            key,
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
            target.Prepare();
            return await RunAsync(
                shell,
                ClusterLocator.Of(shell).Locate(parsed.GetValue(config)),
                (source, target, parsed.GetValue(force)),
                TimeSpan.FromSeconds(parsed.GetValue(timeout)),
                parsed.GetValue(json),
                cancellation
            );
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

    private static async Task<int> RunAsync(
        Shell shell,
        ClusterLocation location,
        (int? Node, BackupLocation Target, bool IsForced) what,
        TimeSpan timeout,
        bool json,
        CancellationToken cancellation
    )
    {
        long began = Stopwatch.GetTimestamp();
        ClusterConnection connection = await ClusterConnection.OpenAsync(location, timeout, cancellation);
        var sources = new BackupSources(connection.Client, Shell.Operator);
        await using (connection)
        await using (sources)
        {
            await sources.TakeAsync(what.Node, timeout, cancellation);
            if (sources.Doubts != BackupDoubts.None && !what.IsForced)
            {
                throw new CommandFailedException(
                    ExitCodes.Unavailable,
                    $"No backup was made. {sources.Describe().DoubtNotice} Check 'lattice status' and repeat the command, or add --force "
                        + "to save what there is."
                );
            }

            try
            {
                BackupReport report = await WriteAsync(shell, sources, what.Target, began, cancellation);
                sources.Stored();
                await PrintAsync(shell, report, json, "written and checked");
                return ExitCodes.Success;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new CommandFailedException(
                    ExitCodes.Negative,
                    $"The backup could not be written to {what.Target.Address}: {e.Message} An earlier backup there is unchanged.",
                    e
                );
            }
            catch (Exception e) when (e is BackupDamagedException or SnapshotCorruptException)
            {
                throw new CommandFailedException(
                    ExitCodes.Unavailable,
                    $"The data was damaged on its way from {(what.Node is null ? "the cluster" : $"node {what.Node}")}: {e.Message} "
                        + "Repeat the command; if it happens again, check the memory and the disk of this machine.",
                    e
                );
            }
        }
    }

    private static async Task<BackupReport> WriteAsync(
        Shell shell,
        BackupSources sources,
        BackupLocation target,
        long began,
        CancellationToken cancellation
    )
    {
        BackupManifest manifest = sources.Describe();
        using IBackupOutput output = target.CreateOutput();
        using var archive = new BackupArchiveWriter(output, manifest);
        var progress = new TransferProgress(shell, $"Backing up {manifest.Source}") { ExpectedBytes = sources.EstimatedBytes };
        long flushedBytes = 0;
        await sources.CopyAsync(Append, cancellation);
        BackupFile written = archive.Finish();
        progress.Done();
        Check(shell, written, archive, cancellation);
        output.Commit();
        return new BackupReport(
            target.Address,
            archive.Bytes,
            archive.SnapshotBytes,
            manifest,
            Stopwatch.GetElapsedTime(began).TotalSeconds
        );

        void Append(ReadOnlySpan<byte> bytes)
        {
            archive.Append(bytes);
            progress.Report(archive.SnapshotBytes);
            if (archive.SnapshotBytes - flushedBytes >= FlushedTogether)
            {
                output.Sync();
                flushedBytes = archive.SnapshotBytes;
            }
        }
    }

    /// <summary>Reads the file back at low priority, since a node may run on this machine.</summary>
    private static void Check(Shell shell, BackupFile written, BackupArchiveWriter archive, CancellationToken cancellation)
    {
        var progress = new TransferProgress(shell, "Checking the backup") { ExpectedBytes = archive.SnapshotBytes };
        BackgroundThread.Run(() => BackupArchive.VerifyWritten(written, archive, Report));
        progress.Done();

        void Report(long bytes)
        {
            cancellation.ThrowIfCancellationRequested();
            progress.Report(bytes);
        }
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
            BackupArchive.Content content = BackupArchive.Verify(file);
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
