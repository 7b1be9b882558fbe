using System.CommandLine;
using System.Text.Json;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Cli.Archives;
using Lattice.Cli.Backup;
using Lattice.Cli.Cluster;
using Lattice.Cli.Export;
using Lattice.Cli.Output;
using Lattice.Core.Disk;
using Lattice.Core.Divergences;
using Lattice.Core.Log;
using Lattice.Core.Replay;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Node.LifeCycle;
using Lattice.Node.Settings;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;
using Command = System.CommandLine.Command;

namespace Lattice.Cli.Commands.Admin;

/// <summary><c>lattice admin export-abandoned N</c>: on the machine of a node that cannot join, prints what only it has.</summary>
internal static class ExportAbandonedCommand
{
    public static Command Create(Shell shell)
    {
        Argument<int> node = CommonOptions.Node<int>("Id of the node, which must be stopped");
        var backup = new Option<string?>("--backup")
        {
            Description = "Write all data of the node as a backup instead. It is encrypted with [archive] key_file, if there is one",
            HelpName = "FILE",
        };
        Option<string?> config = CommonOptions.Config("The node's configuration file");
        var data = new Option<string?>("--data-dir")
        {
            Description = "The node's data directory, if it was moved aside, if the node has several, or if it has no configuration file",
            HelpName = "DIR",
        };
        var command = new Command(
            "export-abandoned",
            "Prints the records that a node has written in a history that the cluster has left, in the format of 'import'."
        )
        {
            node,
            backup,
            config,
            data,
        };
        command.SetAction(
            (parsed, cancellation) =>
            {
                int id = parsed.GetValue(node);
                NodeSettings settings = parsed.GetValue(data) is { } directory
                    ? SettingsSchema.Defaults(id, SettingsTemplate.DefaultPeers(id), Path.GetFullPath(directory))
                    : LocalNode.Load(shell, id, parsed.GetValue(config), ", or its directory with --data-dir DIR");
                NodeCoreOptions options = ReplicaOptions.Of(settings, MemoryBudget.Of(settings)).Node;
                string chosen = ChooseDirectory(options.DataDirectory, isNamed: parsed.GetValue(data) is not null);
                string keyFile = parsed.GetValue(data) is null
                    ? settings.Archive.KeyFile
                    : ArchiveArguments.ConfiguredKeyFile(shell, parsed);
                BackupTarget? target = parsed.GetValue(backup) is { } file ? new BackupTarget(file, ArchiveKeys.Load(keyFile)) : null;
                return RunAsync(shell, options with { DataDirectory = chosen }, target, cancellation);
            }
        );
        return command;
    }

    /// <summary>A node of a former primary has moved its data aside to become a standby, and may have been promoted since.</summary>
    private static string ChooseDirectory(string directory, bool isNamed)
    {
        string[] own = File.Exists(Path.Combine(directory, NodeIdentity.FileName)) ? [directory] : [];
        string[] found = isNamed && own.Length > 0 ? own : [.. own, .. StandbyNode.ListFormerData(new PhysicalDisk(), directory)];
        return found switch
        {
            [var only] => only,
            [] => throw new CommandFailedException(
                ExitCodes.Negative,
                $"{directory} has no data of a node. If you have moved it aside, give its directory with --data-dir."
            ),
            _ => throw new CommandFailedException(
                ExitCodes.Usage,
                "The node has data of several histories. Nothing was exported. Which one do you mean? Repeat the command with one of:"
                    + string.Concat(found.Select(path => $"\n  --data-dir {path}{(path == directory ? " (its latest data)" : "")}"))
            ),
        };
    }

    private static async Task<int> RunAsync(Shell shell, NodeCoreOptions node, BackupTarget? backup, CancellationToken cancellation)
    {
        shell.Error.WriteLine($"lattice: Reading the data of node {node.Node} in {node.DataDirectory}.");
        var disk = new PhysicalDisk();
        using IDirectoryLock held = disk.Directories.Lock(node.DataDirectory);
        try
        {
            using var data = AbandonedData.Open(node, disk, () => RocksDbEngine.Open(node.StateDirectory, new RocksDbOptions()));
            return await ExportAsync(shell, data, backup, cancellation);
        }
        catch (Exception e) when (e is StateDivergenceException or StateEngineException or StateFormatException or LogCorruptException)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The data in {node.DataDirectory} cannot be read: {e.Message}", e);
        }
        finally
        {
            // Opening the data creates files, and the command may run as another user than the service.
            disk.Directories.CopyOwner(node.DataDirectory, node.DataDirectory);
        }
    }

    private static async Task<int> ExportAsync(Shell shell, AbandonedData data, BackupTarget? backup, CancellationToken cancellation)
    {
        if (backup is not null)
        {
            StateExport.Write(shell, data.State, BackupManifest.Of(data), backup.File, cancellation, backup.Keys);
            shell.Out.WriteLine($"{backup.File} is a backup with all data of node {data.State.Info.Node}.");
            return ExitCodes.Success;
        }

        long count = await PrintAsync(shell, data, cancellation);
        shell.Error.WriteLine(
            $"lattice: Records that the cluster may lack: {count}. 'lattice import' writes those whose keys have not changed since. "
                + "The list shows no deletions, tokens or etcd keys. --backup FILE saves all data of the node."
        );
        return ExitCodes.Success;
    }

    private static async Task<long> PrintAsync(Shell shell, AbandonedData data, CancellationToken cancellation)
    {
        long count = 0;
        IEnumerable<SnapshotRecord> records = data.LaterRecords();
        IReadOnlySet<byte[]> newKeys = data.FindNewKeys();
        await using var lines = new LineBuffer(shell);
        foreach (SnapshotRecord found in records)
        {
            cancellation.ThrowIfCancellationRequested();
            ExportReport report = BackupRecords.Export(found).Report(hasValue: true) with
            {
                AbandonedBy = $"{data.State.Info.ClusterId:x16}",
                IsNew = newKeys.Contains(found.Key.ToArray()),
            };
            await lines.WriteLineAsync(JsonSerializer.Serialize(report, CliJson.Lines.ExportReport));
            count++;
        }

        return count;
    }

    private sealed record BackupTarget(string File, ArchiveKeys Keys);
}
