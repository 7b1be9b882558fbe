using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Archive.Targets;
using Lattice.Client;
using Lattice.Core.Disk;
using Lattice.Embedded.Embedding;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Security;
using Lattice.Node.Backup;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;

namespace Lattice.Silo;

/// <summary>
/// Backs up a cluster and restores its nodes from an application, as <c>lattice backup --cluster</c> and <c>lattice restore</c> do. The
/// files are the same as those of the commands.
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
    /// <exception cref="IOException">The file cannot be written, or the cluster has a key that the options lack.</exception>
    public static Task<DateTimeOffset> WriteAsync(LatticeClient client, string path, CancellationToken cancellation = default) =>
        WriteAsync(client, path, new LatticeBackupOptions(), cancellation);

    /// <inheritdoc cref="WriteAsync(LatticeClient, string, CancellationToken)"/>
    /// <exception cref="ArgumentException">The options have a key file, and are also <c>Unencrypted</c>.</exception>
    public static Task<DateTimeOffset> WriteAsync(
        LatticeClient client,
        string path,
        LatticeBackupOptions options,
        CancellationToken cancellation = default
    )
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(options);
        (string file, string keyFile) = (Path.GetFullPath(path), options.KeyFile ?? "");
        if (options.Unencrypted && keyFile.Length > 0)
        {
            throw new ArgumentException("Set KeyFile or Unencrypted, not both.", nameof(options));
        }

        // The file is written and checked with blocking calls, which must not run on the scheduler of a grain.
        return Task.Run(RunAsync, cancellation);

        async Task<DateTimeOffset> RunAsync()
        {
            ArchiveKeys keys = ArchiveKeys.Load(keyFile);
            using var store = new SealedFile(file);
            var run = new BackupRun(file, () => store.CreateOutput(keys), cancellation)
            {
                AssumedKeys = options.Unencrypted || keyFile.Length > 0 ? null : keys,
            };
            return (await run.RunAsync(client, Who, Timeout).ConfigureAwait(false)).Manifest.TakenAt;
        }
    }

    /// <summary>
    /// Replaces the data of a node that is not running by a backup, and keeps the former data. Call it before the host is started. A node
    /// that is restored alone receives all later writes from the others. To set the cluster back, restore all nodes before you start one.
    /// </summary>
    /// <param name="configure">Sets the node's options, as for <c>AddLattice</c>.</param>
    /// <param name="path">A backup of the cluster or of this node. An encrypted one needs <c>Archive.KeyFile</c>.</param>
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
            AllowsErased = options.AllowErased,
            ReplacesPromoted = options.ReplacePromoted,
            FileTokens = settings.Security.TokensFile is { Length: > 0 } tokens ? new TokenFile(tokens).Read() : [],
        };
        return Task.Run(RunAsync, cancellation);

        async Task<LatticeRestoreResult> RunAsync()
        {
            string file = Path.GetFullPath(path);
            using var store = new SealedFile(file);
            BackupFile backup = store.Find() is { } found
                ? found.AsFile(file, store.Read(found), ArchiveKeys.Load(settings.Archive.KeyFile))
                : BackupFile.At(file);
            var atStart = new RestoreAtStart(settings, new PhysicalDisk());
            atStart.RefuseRepetition();
            List<string> warnings = [];
            restore = await new OtherSite(settings, TargetAddress.Open, warnings.Add, cancellation)
                .CheckAsync(restore)
                .ConfigureAwait(false);
            RestoredNode restored = NodeLifeCycle.OfStoppedNode(settings).Restore(backup, restore, progress: null, cancellation);
            atStart.NoteRestore();
            return new LatticeRestoreResult(restored.Backup.TakenAt, restored.FormerData, [.. warnings, .. restored.Warnings]);
        }
    }
}

/// <summary>The flags of <c>lattice backup</c>. A cluster whose archive has a key needs one of them.</summary>
public sealed class LatticeBackupOptions
{
    /// <summary><c>--key-file</c>: Encrypt the backup with the first key in this file, such as <c>Archive.KeyFile</c>.</summary>
    public string? KeyFile { get; set; }

    /// <summary><c>--unencrypted</c>: Write the backup without encryption, also if the cluster has a key.</summary>
    public bool Unencrypted { get; set; }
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

    /// <summary><c>--allow-erased</c>: Go on although the list of later erasures is not at hand.</summary>
    public bool AllowErased { get; set; }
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

    /// <summary>
    /// What the backup lacks or may lack, settings that the node lacks for it, and tokens that may have been revoked since. Empty if all is
    /// well.
    /// </summary>
    public IReadOnlyList<string> Warnings { get; }
}
