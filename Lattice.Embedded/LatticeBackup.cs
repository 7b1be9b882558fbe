using Lattice.Archive.Backups;
using Lattice.Archive.Targets;
using Lattice.Client;
using Lattice.Core.Disk;
using Lattice.Node.Backup;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;
using Lattice.Silo.Embedding;
using Lattice.Silo.Hosting;

namespace Lattice.Silo;

/// <summary>
/// Backs up a cluster and restores its nodes from an application, as <c>lattice backup --cluster</c> and <c>lattice restore</c> do. The
/// files are the same as those of the commands, without encryption.
/// </summary>
public static class LatticeBackup
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static string Who => $"{Environment.UserName}@{Environment.MachineName}";

    /// <summary>Writes a consistent backup of all groups to a file, and checks it.</summary>
    /// <param name="client">A client of the cluster. If the cluster requires tokens, it needs the role <c>admin</c>.</param>
    /// <param name="path">The file, a <c>.tar.gz</c>. An existing one is replaced when the new one is complete.</param>
    /// <param name="cancellation">Cancels the backup. No file is left.</param>
    /// <returns>The time of the backup. It has every write that was acknowledged before the call.</returns>
    /// <exception cref="LatticeException">The cluster cannot deliver a consistent backup, for example without a majority.</exception>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static Task<DateTimeOffset> WriteAsync(LatticeClient client, string path, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        string file = Path.GetFullPath(path);
        var run = new BackupRun(file, () => new PartialFile(file), cancellation);

        // The file is written and checked with blocking calls, which must not run on the scheduler of a grain.
        return Task.Run(async () => (await run.RunAsync(client, Who, Timeout).ConfigureAwait(false)).Manifest.TakenAt, cancellation);
    }

    /// <summary>
    /// Replaces the data of a node that is not running by a backup, and keeps the former data. Call it before the host is started. A node
    /// that is restored alone receives all later writes from the others. To set the cluster back, restore all nodes before you start one.
    /// </summary>
    /// <param name="configure">Sets the node's options, as for <c>AddLattice</c>.</param>
    /// <param name="path">A backup of the cluster or of this node.</param>
    /// <param name="options">Null: the defaults.</param>
    /// <param name="cancellation">Cancels the restore. Nothing is changed then.</param>
    /// <exception cref="IOException">The restore was refused or has failed. The message has the cause and the remedy.</exception>
    /// <exception cref="OrleansConfigurationException">An option of the node is missing or invalid.</exception>
    public static Task<LatticeRestoreResult> RestoreAsync(
        Action<LatticeOptions> configure,
        string path,
        LatticeRestoreOptions? options = null,
        CancellationToken cancellation = default
    )
    {
        var node = new LatticeOptions();
        configure(node);
        NodeSettings settings = OptionSettings.Read(node);
        options ??= new LatticeRestoreOptions();
        var restore = new RestoreOptions(Who, options.Force, options.NewMembers || options.Copy, options.Copy)
        {
            ReplacesPromoted = options.ReplacePromoted,
        };
        return Task.Run(RunAsync, cancellation);

        async Task<LatticeRestoreResult> RunAsync()
        {
            string file = Path.GetFullPath(path);
            RequireUnencrypted(file);
            var atStart = new RestoreAtStart(settings, new PhysicalDisk());
            atStart.RefuseRepetition();
            List<string> warnings = [];
            restore = await new OtherSite(settings, TargetAddress.Open, warnings.Add, cancellation)
                .CheckAsync(restore)
                .ConfigureAwait(false);
            RestoredNode restored = NodeLifeCycle
                .OfStoppedNode(settings)
                .Restore(BackupFile.At(file), restore, progress: null, cancellation);
            atStart.NoteRestore();
            return new LatticeRestoreResult(restored.Backup.TakenAt, restored.FormerData, [.. warnings, .. restored.Warnings]);
        }
    }

    private static void RequireUnencrypted(string path)
    {
        using var file = new SealedFile(path);
        if (file.Find() is not null)
        {
            throw new RestoreException(
                $"The backup {path} is encrypted, and only the command 'lattice restore' can read it. Nothing was changed."
            );
        }
    }
}

/// <summary>The flags of <c>lattice restore</c>.</summary>
public sealed class LatticeRestoreOptions
{
    /// <summary><c>--force</c>: Also accept the backup of another node, or of an earlier cluster with this name.</summary>
    public bool Force { get; set; }

    /// <summary><c>--new-members</c>: Make the peers in the options the members. Only for a restore of all nodes.</summary>
    public bool NewMembers { get; set; }

    /// <summary><c>--copy</c>: Make a separate cluster, with the name and the peers in the options.</summary>
    public bool Copy { get; set; }

    /// <summary><c>--replace-promoted</c>: Restore a former primary although its standby has taken over. Only if that is lost.</summary>
    public bool ReplacePromoted { get; set; }
}

/// <summary>What a restore has done.</summary>
public sealed class LatticeRestoreResult
{
    internal LatticeRestoreResult(DateTimeOffset takenAt, string? formerData, IReadOnlyList<string> warnings) =>
        (TakenAt, FormerData, Warnings) = (takenAt, formerData, warnings);

    /// <summary>The time of the backup.</summary>
    public DateTimeOffset TakenAt { get; }

    /// <summary>The directory that keeps the node's former data until you delete it; null if the node had none.</summary>
    public string? FormerData { get; }

    /// <summary>What the backup lacks or may lack, and settings that the node lacks for it. Empty if all is well.</summary>
    public IReadOnlyList<string> Warnings { get; }
}
