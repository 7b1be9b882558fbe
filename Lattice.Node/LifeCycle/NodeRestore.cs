using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Lattice.Archive.Backups;
using Lattice.Client.Core.Applications;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Maintenance;
using Lattice.Core.Reports;
using Lattice.Core.Snapshots;
using Lattice.Core.Upgrade;
using Lattice.Grains.Access;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.LifeCycle;

/// <summary>Options of a restore.</summary>
/// <param name="Who">The operator, for the audit trail.</param>
/// <param name="Force">Whether to accept a backup of another node, or of another cluster with the same name.</param>
/// <param name="NewMembers">Whether the peers in the node's settings replace the members in the backup.</param>
/// <param name="IsCopy">Whether the result is a cluster of its own, with the name in the node's settings. Needs new members.</param>
public sealed record RestoreOptions(string Who, bool Force = false, bool NewMembers = false, bool IsCopy = false)
{
    /// <summary>Whether the operator gives up a standby that has taken over from this site.</summary>
    public bool ReplacesPromoted { get; init; }

    /// <summary>The histories of the promoted standbys that were in the archives. The restore takes their place.</summary>
    public ulong[] KnownPromotions { get; init; } = [];

    /// <summary>The withdrawals in the archives; null if none has a list of them.</summary>
    public WithdrawalList? Archived { get; init; }

    /// <summary>The ids of the clusters whose erasures are all in <see cref="Archived"/>.</summary>
    public string[] ListedClusters { get; private init; } = [];

    /// <summary>Why the archive that the operator has named lacks erasures; null if it has all.</summary>
    public string? UnreadList { get; init; }

    /// <summary>Whether the operator accepts that erased grains may return.</summary>
    public bool AllowsErased { get; init; }

    /// <summary>The content of the node's tokens file.</summary>
    public IReadOnlyList<TokenRecord> FileTokens { get; init; } = [];

    /// <summary>
    /// Asks the operator before the data is replaced, and throws a <see cref="RestoreException"/> if they decline. Null: there is no
    /// operator to ask, and the text becomes one of the <see cref="RestoredNode.Warnings"/>.
    /// </summary>
    public Action<string>? Confirm { get; init; }

    /// <summary>Adds the withdrawals of an archive.</summary>
    public RestoreOptions With(ArchivedWithdrawals? found) =>
        found?.List is { } list
            ? this with
            {
                Archived = Archived?.Union(list) ?? list,
                ListedClusters = found.IsComplete ? [.. ListedClusters, $"{found.Cluster:x16}"] : ListedClusters,
            }
            : this;
}

/// <summary>A node after a restore.</summary>
/// <param name="FormerData">Where its former data directory is now; null if it had none.</param>
/// <param name="Members">The voters in the restored state.</param>
/// <param name="Groups">The groups that the node got.</param>
public sealed record RestoredNode(BackupManifest Backup, string DataDirectory, string? FormerData, int[] Members, uint[] Groups)
{
    /// <summary>The protections that the restored cluster requires, and that the node's settings lack.</summary>
    public IReadOnlyList<string> MissingProtections { get; init; } = [];

    internal IReadOnlyList<string> TokenNotices { get; init; } = [];

    /// <summary>What the backup lacks, and why the node will not start as it is configured.</summary>
    public IEnumerable<string> Warnings => Backup.Notices.Concat(TokenNotices).Concat(ProtectionNotices);

    private string[] ProtectionNotices =>
        MissingProtections.Count == 0
            ? []
            :
            [
                $"The restored cluster requires {string.Join(" and ", MissingProtections)} in [security], so the node does not start "
                    + "with its present settings. Add what the cluster had. For a test without it, set allow_downgrade = true there.",
            ];
}

/// <summary>A restore was refused or has failed. The message has the cause, the state of the node's data and the remedy.</summary>
public sealed class RestoreException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>
/// Replaces a node's data by a backup. The new data directory is prepared and verified beside the old one, and then swapped with
/// it. It has no identity file: the node starts as a new incarnation, without a vote until it has caught up with the others.
/// </summary>
internal sealed class NodeRestore(NodeSettings settings, IDisk disk, RestoreOptions options, RestoreProgress progress)
{
    private readonly RestoreStaging _staging = new(settings, disk);
    private readonly RestoreChecks _checks = new(settings, disk, options);

    private string Data => _staging.Data;

    private string Snapshots => Path.Combine(_staging.Prepared, "snapshots");

    /// <summary>Fails as <see cref="Run"/> would, before a long preparation.</summary>
    public static void ThrowIfNotReplaceable(NodeSettings settings, IDisk disk)
    {
        if (disk.Directories.Exists(settings.Storage.DataDirectory))
        {
            ForeignDirectory.ThrowIfForeign(settings, disk);
            Lock(disk, settings.Node, settings.Storage.DataDirectory).Dispose();
        }
    }

    /// <summary>Replaces the data of a stopped node by a backup, and keeps the former data.</summary>
    /// <exception cref="RestoreException">The restore was refused or has failed.</exception>
    /// <exception cref="OperationCanceledException">The restore was cancelled. Nothing was changed.</exception>
    public RestoredNode Run(BackupFile backup, DateTimeOffset now)
    {
        if (!backup.Exists)
        {
            throw new RestoreException(
                $"The backup {backup.Name} does not exist, or is not a file. The weekly maintenance keeps the latest one of each node in "
                    + "/var/backups/latest. A backup of the cluster or of another node (--force) works too. Nothing was changed."
            );
        }

        if (!disk.Directories.Exists(Data))
        {
            return CreateAndReplace(progress.Watch(backup), now);
        }

        // Before the lock, which leaves a file.
        ForeignDirectory.ThrowIfForeign(settings, disk);
        using IDirectoryLock held = Lock(disk, settings.Node, Data);
        return Replace(progress.Watch(backup), held, now);
    }

    private static IDirectoryLock Lock(IDisk disk, int node, string data)
    {
        try
        {
            return disk.Directories.Lock(data);
        }
        catch (DataDirectoryInUseException e)
        {
            string holder = e.ProcessId is { } id ? string.Create(CultureInfo.InvariantCulture, $" by process {id}") : "";
            throw new RestoreException(
                $"Node {node} is running, or another restore is in progress: {data} is in use{holder}. "
                    + $"Stop the node first ('systemctl stop lattice@{node}' or 'lattice stop {node}'), or wait for the "
                    + "other restore. If that directory is another node's, correct the path. Nothing was changed.",
                e
            );
        }
    }

    /// <summary>Creates the data directory first, for its lock: it blocks a second restore and the start of the node.</summary>
    private RestoredNode CreateAndReplace(BackupFile backup, DateTimeOffset now)
    {
        try
        {
            disk.CreateDirectory(Data);
            disk.Directories.TakeOwnerOfParent(Data);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RestoreException($"Node {settings.Node} was not restored. {Data} could not be created: {e.Message}", e);
        }

        using IDirectoryLock held = Lock(disk, settings.Node, Data);
        try
        {
            RestoredNode restored = Replace(backup, held, now);
            DeleteIfUnused(restored.FormerData!);
            return restored with { FormerData = null };
        }
        catch (Exception e) when (e is RestoreException or OperationCanceledException)
        {
            held.AllowRemoval();
            DeleteIfUnused(Data);
            throw;
        }
    }

    /// <summary>Deletes a directory that contains only the lock file.</summary>
    private void DeleteIfUnused(string directory)
    {
        if (disk.Directories.List(directory).Count == 0 && disk.List(directory).All(name => name == DataDirectoryLock.FileName))
        {
            disk.Directories.Delete(directory);
        }
    }

    private RestoredNode Replace(BackupFile backup, IDirectoryLock held, DateTimeOffset now)
    {
        RestoredNode restored;
        try
        {
            restored = Prepare(backup, now);
            progress.ThrowIfCancelled();
            held.AllowRemoval();
            restored = restored with { FormerData = _staging.Swap(now) };
        }
        catch (Exception e) when (e is RestoreException or OperationCanceledException)
        {
            _staging.Clear(now);
            throw;
        }
        catch (Exception e) when (e is BackupDamagedException or IOException or UnauthorizedAccessException)
        {
            _staging.Clear(now);
            throw new RestoreException(Explain(e), e);
        }

        SyncRestored();
        return restored;
    }

    private string Explain(Exception failure) =>
        failure switch
        {
            BackupDamagedException => $"{failure.Message} Nothing was changed.",
            _ when _staging.IsHalfSwapped => $"Node {settings.Node} was not restored, and does not start until you repeat the command. "
                + $"A part of its former data is in {_staging.FormerPrefix}*: {failure.Message}",
            DiskFullException => $"Node {settings.Node} was not restored. Its data in {Data} is unchanged: The volume is full. "
                + "Free disk space, or move the old data to another volume.",
            _ => $"Node {settings.Node} was not restored. Its data in {Data} is unchanged: {failure.Message}",
        };

    /// <summary>Builds the complete and durable directory that will replace the node's data.</summary>
    private RestoredNode Prepare(BackupFile backup, DateTimeOffset now)
    {
        _staging.Clear(now);
        disk.CreateDirectory(Snapshots);

        // The manifest is not verified yet, but a backup that does not fit is refused before the long work.
        BackupManifest? announced = BackupReader.PeekManifest(backup);
        if (announced is not null)
        {
            _checks.RequireFit(announced, backup.Name);
        }

        string unfinished = Path.Combine(Snapshots, "snapshot.unfinished");
        BackupManifest manifest = Extract(backup, unfinished, isOfCluster: announced is { IsOfCluster: true });
        _checks.RequireFit(manifest, backup.Name);
        string snapshot = Path.Combine(Snapshots, manifest.Snapshot);
        disk.Rename(unfinished, snapshot);
        BackupManifest expected = options.IsCopy ? manifest.OfCopy(settings.Cluster.Name) : manifest;
        BackupReader.Check(backup, expected, progress.Watch(disk.Open(snapshot, DiskFileMode.Read)), snapshot);
        disk.Link(snapshot, Path.Combine(Snapshots, SnapshotFile.LatestName));
        disk.SyncDirectory(Snapshots);
        NoteClearedDivergence(now);
        HistoryFile.CarryOver(disk, Data, _staging.Prepared, options.KnownPromotions);
        List<string> notices = CarryWithdrawals(manifest, snapshot, now);

        // The restore may run as another user than the service.
        disk.Directories.CopyOwner(Data, _staging.Prepared);
        return Describe(manifest, snapshot) with { TokenNotices = notices };
    }

    private BackupManifest Extract(BackupFile backup, string path, bool isOfCluster)
    {
        ImmutableSortedSet<int>? members = options.NewMembers ? [settings.Node, .. settings.Cluster.Peers.Select(peer => peer.Id)] : null;
        ClusterCopy? copy = options.IsCopy ? new ClusterCopy(settings.Cluster.Name, ProviderRecords.ChangesInCopy) : null;
        long length = 0;
        using IDiskFile file = disk.Open(path, DiskFileMode.Create);
        BackupManifest manifest =
            options.NewMembers || isOfCluster
                ? BackupReader.ExtractShare(backup, Append, settings.Node, members, copy)
                : BackupReader.Extract(backup, Append, disk.FreeBytes(Snapshots));
        file.Sync();
        return manifest;

        void Append(ReadOnlySpan<byte> bytes)
        {
            file.Write(length, bytes);
            length += bytes.Length;
        }
    }

    /// <summary>If the node has diverged, leaves a note with which it reports the end of the incident after its start.</summary>
    private void NoteClearedDivergence(DateTimeOffset now)
    {
        if (new DivergenceMark(settings, disk).Read() is { } report)
        {
            // The name of the former data is not known yet.
            string kept = Path.Combine($"{_staging.FormerPrefix}*", DivergenceReportFile.FileName);
            (ClearedDivergence.Of(settings, report, options.Who, now) with { Report = kept }).Write(disk, _staging.Prepared);
        }
    }

    private RestoredNode Describe(BackupManifest manifest, string snapshot)
    {
        using SnapshotFileReader reader = SnapshotFile.Open(disk, snapshot);
        int[] members = [.. reader.Sections.SelectMany(section => reader.ReadMetadata(section).Configuration.Voters).Distinct().Order()];
        return new RestoredNode(manifest, Data, FormerData: null, members, [.. reader.Sections.Select(section => section.Group).Order()])
        {
            MissingProtections = settings.Security.AllowsDowngrade
                ? []
                : [.. Protection.Decode(ReadSystemRecord(reader, SystemValue.ProtectionsKey)).Except(Protection.Of(settings.Security))],
        };
    }

    /// <summary>Gives the restored data all reachable withdrawals. Returns what the operator has to know about them.</summary>
    private List<string> CarryWithdrawals(BackupManifest manifest, string snapshot, DateTimeOffset now)
    {
        WithdrawalList? ofNode = WithdrawalFile.Read(disk, Data);
        IEnumerable<WithdrawalList?> lists =
        [
            ofNode,
            options.Archived,
            .. _staging.ListFormerData().Select(kept => WithdrawalFile.Read(disk, kept)),
        ];
        WithdrawalList carried = lists.OfType<WithdrawalList>().Aggregate(WithdrawalList.None, (one, other) => one.Union(other));
        using SnapshotFileReader reader = SnapshotFile.Open(disk, snapshot);
        var tokens = new RestoredTokens(ReadSystemRecord(reader, SystemValue.TokensKey), options.FileTokens, carried, now);
        List<string> notices = [];
        bool areLaterOnesListed = ClusterLevel.Of(ReadSystemRecord(reader, ClusterLevel.Key)) >= FeatureLevels.Withdrawals;

        // The data of version 0.6.0 has no list, and no erasures.
        bool hasOwnList = _checks.HasDataOf(manifest) && (ofNode is null ? !areLaterOnesListed : !ofNode.HasDoubt);
        var erasures = new RestoredErasures(options, hasArchive: settings.Archive.Target.Length > 0, notices);
        WithdrawalList restored = erasures.MustWait(reader, manifest, carried, hasOwnList)
            ? tokens.Withdrawals.WithDoubt(settings.Node, now)
            : tokens.Withdrawals.Union(ListDoubts.EndOf(carried));
        if (restored.Count > 0 || (hasOwnList && ofNode is not null))
        {
            WithdrawalFile.Write(disk, _staging.Prepared, restored);
        }

        if (settings.Security.TokensFile.Length == 0)
        {
            return notices;
        }

        notices.AddRange(tokens.DescribeMissingSecrets());
        bool areAllKnown =
            areLaterOnesListed && ofNode is not null && _checks.HasDataOf(manifest) && !(carried.ForgottenUntil >= manifest.TakenAt);
        if (!areAllKnown && tokens.DescribeValid(manifest.TakenAt, areLaterOnesListed && options.Archived is not null) is { } valid)
        {
            (options.Confirm ?? notices.Add)(valid);
        }

        return notices;
    }

    private static SystemValue ReadSystemRecord(SnapshotFileReader snapshot, string name)
    {
        byte[] key = Encoding.UTF8.GetBytes(name);
        return snapshot
            .Sections.Where(section => section.Group == SystemCatalog.Group)
            .SelectMany(section => snapshot.ReadRecords(section, key))
            .Where(found => found.Key.Length == key.Length)
            .Select(found => new SystemValue(found.Record.Revision, found.Record.Value.ToArray()))
            .FirstOrDefault(SystemValue.None);
    }

    private void SyncRestored()
    {
        try
        {
            _staging.SyncParent();
        }
        catch (IOException e)
        {
            throw new RestoreException(
                $"Node {settings.Node} was restored to {Data}, but a power failure may undo it: {e.Message} Check the disk, and run 'sync' "
                    + "before you start the node.",
                e
            );
        }
    }
}
