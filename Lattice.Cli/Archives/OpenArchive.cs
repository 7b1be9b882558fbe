using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Cli.Backup;
using Lattice.Cli.Output;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.Core.Storage;
using Lattice.Silo;

namespace Lattice.Cli.Archives;

/// <summary>An archive for the duration of a command, with a scratch folder that only this user can read.</summary>
internal sealed class OpenArchive : IDisposable
{
    private readonly Shell _shell;
    private readonly IArchiveTarget _target;
    private readonly TransferProgress _progress;
    private string? _scratch;

    public OpenArchive(Shell shell, string address, string keyFile, CancellationToken cancellation)
    {
        var keys = new Lazy<ArchiveKeys>(() => ArchiveKeys.Load(keyFile));
        (_shell, Address, _target) = (shell, address, TargetAddress.Open(address));
        _progress = new TransferProgress(shell, "Replaying");
        Root = new ArchiveRoot(new ObjectStore(_target, TimeProvider.System, cancellation), () => keys.Value);
    }

    public string Address { get; }

    public ArchiveRoot Root { get; }

    /// <summary>Null: any.</summary>
    public int? OnlyTimeline { get; init; }

    public string ScratchParent { get; init; } = Path.GetTempPath();

    /// <summary>Whether a damaged object was found, and the command went on without it.</summary>
    public bool HasWarned { get; private set; }

    /// <summary>Created on first use.</summary>
    public string Scratch => _scratch ??= CreateScratch();

    public static BackupManifest ManifestOf(RestoredState state) =>
        new()
        {
            Format = BackupManifest.CurrentFormat,
            Node = 0,
            Cluster = state.Info.ClusterName,
            ClusterId = state.Info.ClusterId.ToString("x16", CultureInfo.InvariantCulture),
            LatticeVersion = typeof(LatticeServer).Assembly.GetName().Version!.ToString(3),
            TakenAt = Moment.ToTime(state.Info.CreatedMs),
            Snapshot = SnapshotFile.NameOf(state.Info.Number),
            Groups = [.. state.Groups.Select(g => new BackupManifestGroup(g.Group, g.Applied.Index, g.Applied.Term, Confirmed: true))],
        };

    /// <exception cref="ArchiveException">There is no timeline.</exception>
    public async Task<List<TimelineRange>> ListAsync()
    {
        var ranges = new List<TimelineRange>();
        foreach (Timeline timeline in (await Root.ListAsync(Warn)).Where(timeline => (OnlyTimeline ?? timeline.Number) == timeline.Number))
        {
            ranges.Add(await TimelineRange.OfAsync(timeline));
        }

        return ranges.Count > 0
            ? ranges
            : throw new ArchiveException(
                OnlyTimeline is { } number
                    ? $"{Address} has no timeline {number}. 'lattice archive list' shows its timelines."
                    : $"{Address} has no archive. Check the target, and whether 'lattice status' shows a failure of the archive."
            );
    }

    /// <summary>Returns the last timeline that can restore a moment.</summary>
    /// <exception cref="ArchiveException">There is none, or the end of a later one cannot be read.</exception>
    public async Task<TimelineRange> FindLastAsync()
    {
        List<TimelineRange> ranges = await ListAsync();
        return ranges.FindLast(range => range.IsRestorable || range.Damage is not null) switch
        {
            null => throw new ArchiveException($"{Address} has no complete snapshot yet. See 'lattice status'."),
            { Damage: { } damage } => throw new ArchiveException(damage),
            var last => last,
        };
    }

    public async Task<RestoredState> RestoreAsync(ulong atMs) => await RestoreAsync(TimelineRange.Choose(await ListAsync(), atMs), atMs);

    public async Task<RestoredState> RestoreAsync(Timeline timeline, ulong atMs)
    {
        try
        {
            return await Replay(timeline, showsProgress: true).RestoreAsync(atMs);
        }
        finally
        {
            _progress.Done();
        }
    }

    public PointInTime Replay(Timeline timeline, bool showsProgress) =>
        new(timeline, new PhysicalDisk(), Scratch, CreateEngine)
        {
            Progress = showsProgress ? (bytes, atMs) => _progress.Report(bytes, $"at {Moment.Text(atMs)}") : null,
            Warn = Warn,
        };

    /// <summary>Writes the state at a moment as a backup of the cluster.</summary>
    public async Task<ReplayReport> ExportAsync(ulong atMs, string file)
    {
        using RestoredState state = await RestoreAsync(atMs);
        using var backup = new BackupArchiveWriter(file, ManifestOf(state));
        foreach (ReadOnlyMemory<byte> part in state.Parts())
        {
            backup.Append(part.Span);
        }

        backup.Finish();
        _ = BackupArchive.Verify(backup.PartialPath);
        backup.Commit();
        return ReplayReport.Of(state);
    }

    public void Dispose()
    {
        _target.Dispose();
        if (_scratch is not null)
        {
            Directory.Delete(_scratch, recursive: true);
        }
    }

    private void Warn(string message)
    {
        HasWarned = true;
        _shell.Error.WriteLine($"lattice: {message}");
    }

    private string CreateScratch()
    {
        string path = Path.Combine(Directory.CreateDirectory(ScratchParent).FullName, $"lattice-replay-{Guid.NewGuid():N}");
        const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        return (OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, Owner)).FullName;
    }

    private RocksDbEngine CreateEngine()
    {
        string path = Path.Combine(Scratch, "state");
        if (Directory.Exists(path))
        {
            Directory.Delete(path, recursive: true);
        }

        return RocksDbEngine.Open(path, new RocksDbOptions());
    }
}
