using System.Globalization;
using Lattice.Client.Core.Applications;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Replay;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.Upgrade;
using Lattice.Node.Withdrawals;

namespace Lattice.Node.Standby;

/// <summary>
/// The data directory of a standby's node (<c>docs/internals/standby.md</c>). The <see cref="StandbyFile"/> is written before each change
/// that takes several steps, so the next start completes it. The caller has locked the directory.
/// </summary>
internal sealed class StandbyDirectory(StandbyDevices devices)
{
    public const string FolderName = "standby";

    /// <summary>Begins the name of a folder with the data that a node had as part of a former primary.</summary>
    public const string FormerPrefix = "abandoned-";

    public StandbyFile File { get; private set; } = null!;

    public string Data => devices.Options.DataDirectory;

    /// <summary>Has the snapshot that is being downloaded.</summary>
    public string Download => Path.Combine(Folder, "download");

    private IDisk Disk => devices.Disk;

    private string Folder => Path.Combine(Data, FolderName);

    /// <summary>Whether a directory has what a node or a restore has left.</summary>
    public static bool HasDataOfNode(IDisk disk, string directory) =>
        disk.Exists(Path.Combine(directory, NodeIdentity.FileName))
        || disk.Exists(Path.Combine(directory, "snapshots", SnapshotFile.LatestName))
        || disk.List(Path.Combine(directory, "wal")).Count > 0
        || new VolumeSwap(disk, directory).IsUnfinished;

    /// <param name="abandoned">Why the node cannot start with the data that it has; null if it has none.</param>
    /// <exception cref="NodeStartException">The directory is not that of this node.</exception>
    public void Open(AbandonedHistoryException? abandoned)
    {
        if (StandbyFile.Exists(Disk, Data))
        {
            // The process that has written the file may have died before its name was durable.
            Disk.SyncDirectory(Data);
            File = StandbyFile.Load(Disk, Data);
        }
        else
        {
            Disk.Directories.Delete(Folder);
            var self = new Member(devices.Options.Node, NodeIdentity.NewIncarnation(devices.Time, devices.Random));
            FormerData? former = abandoned is null
                ? null
                : new FormerData(NameForFormerData(), IsMoved: false, abandoned.HasLaterWrites, abandoned.Promoted!.Id);
            Save(new StandbyFile(self, [.. abandoned?.Promoted?.Ended ?? []]) { Former = former });
        }

        if (File.Self.Node != devices.Options.Node)
        {
            throw new NodeStartException(
                $"The data directory {Data} belongs to node {File.Self.Node} of a standby, not to node {devices.Options.Node}. "
                    + "Set [storage] data_dir of each node to a directory of its own. Nothing was changed."
            );
        }

        MoveFormerData();
        DeleteLeftovers();
    }

    public void Save(StandbyFile changed)
    {
        changed.Save(Disk, Data);
        File = changed;
    }

    public string PathOfState(int number) => Path.Combine(Folder, string.Create(CultureInfo.InvariantCulture, $"state-{number}"));

    public FollowedState OpenState() => FollowedState.Open(devices.OpenEngine(PathOfState(File.State!.Number)), devices.Options);

    /// <summary>Deletes what the present state has made needless. No snapshot is being loaded.</summary>
    public void DeleteLeftovers()
    {
        foreach (string path in Disk.Directories.List(Folder).Select(name => Path.Combine(Folder, name)))
        {
            if (path != Download && path != PathOfState(File.State?.Number ?? 0))
            {
                Disk.Directories.Delete(path);
            }
        }

        if (File is { State: not null, Former: { } former })
        {
            if (!former.HasLaterWrites)
            {
                Disk.Directories.Delete(Path.Combine(Data, former.Folder));
                Disk.SyncDirectory(Data);
            }

            Save(File with { Former = null });
        }
    }

    /// <summary>Keeps withdrawals for the node that this standby becomes.</summary>
    public void Keep(WithdrawalList withdrawals) =>
        WithdrawalFile.Write(Disk, Data, withdrawals.Union(WithdrawalFile.Read(Disk, Data) ?? WithdrawalList.None));

    /// <summary>Makes the state that of a node in the history of the <see cref="StandbyFile.Seal"/>. No engine is open.</summary>
    public void TakeOver()
    {
        var takeover = new Takeover(File.Seal!.History!, File.Seal.Promotion!.Nodes);
        string followed = PathOfState(File.State!.Number);
        if (!Disk.Directories.Exists(devices.Options.StateDirectory))
        {
            using (FollowedState state = OpenState())
            {
                // Silos may go on after a planned switch. After any other, their grains may remember writes that are lost.
                byte[][] tables = File.Seal.Promotion.IsComplete ? [] : File.State.Memberships;
                bool skipsLostVersions = state.Level >= FeatureLevels.LostSiloVersions;
                takeover.Apply(state, tables, table => LostSilos.DeclareDead(table, skipsLostVersions));
            }

            Disk.Directories.Move(followed, devices.Options.StateDirectory);
        }

        Disk.SyncDirectory(Data);
        takeover.WriteIdentity(devices.Options, Disk, File.Seal.ClusterId);
        Disk.Directories.Delete(Folder);
        DeleteFile();
    }

    /// <summary>Empties the directory, so that the node joins a running cluster like a new one. No engine is open.</summary>
    public void Discard()
    {
        Disk.Delete(HaltReport.PathIn(Data));
        DeleteFile();
        Disk.Directories.Delete(Folder);
    }

    private static bool Stays(string name) =>
        VolumeSwap.Stays(name)
        || name == WithdrawalFile.Name
        || name.StartsWith(FormerPrefix, StringComparison.Ordinal)
        || name.StartsWith(FolderName, StringComparison.Ordinal);

    private void DeleteFile()
    {
        Disk.Delete(Path.Combine(Data, StandbyFile.Name));
        Disk.SyncDirectory(Data);
    }

    private string NameForFormerData()
    {
        string name = string.Create(
            CultureInfo.InvariantCulture,
            $"{FormerPrefix}{devices.Time.GetUtcNow().UtcDateTime:yyyyMMdd'T'HHmmss'Z'}"
        );
        string free = name;
        for (int number = 2; Disk.Directories.Exists(Path.Combine(Data, free)); number++)
        {
            free = string.Create(CultureInfo.InvariantCulture, $"{name}-{number}");
        }

        return free;
    }

    private void MoveFormerData()
    {
        if (File.Former is not { IsMoved: false } former)
        {
            return;
        }

        string kept = Path.Combine(Data, former.Folder);
        Disk.CreateDirectory(kept);
        foreach (string name in Disk.List(Data).Concat(Disk.Directories.List(Data)).Where(name => !Stays(name)))
        {
            Disk.Directories.Move(Path.Combine(Data, name), Path.Combine(kept, name));
        }

        Disk.SyncDirectory(kept);
        Disk.SyncDirectory(Data);
        Save(File with { Former = former with { IsMoved = true } });
    }
}
