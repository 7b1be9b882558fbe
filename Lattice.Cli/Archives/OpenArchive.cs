using System.Globalization;
using Lattice.Archive.Backups;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Cli.Backup;
using Lattice.Cli.Output;
using Lattice.Client.Core.Erasures;
using Lattice.Core.Disk;
using Lattice.Core.Replay;
using Lattice.Core.Storage;
using Lattice.Node.LifeCycle;
using Lattice.Node.Withdrawals;

namespace Lattice.Cli.Archives;

internal sealed record ArchivedMoment(Timeline Timeline, ulong AtMs);

/// <summary>An archive for the duration of a command, with a scratch folder that only this user can read.</summary>
internal sealed class OpenArchive : IDisposable
{
    private static readonly TimeSpan CheckpointInterval = TimeSpan.FromSeconds(30);

    private readonly Shell _shell;
    private readonly IArchiveTarget _target;
    private readonly Lazy<ArchiveKeys> _keys;
    private readonly TransferProgress _progress;
    private List<TimelineRange>? _all;
    private string? _scratch;
    private DataDirectoryLock? _held;
    private bool _isUnfinished;

    public OpenArchive(Shell shell, string address, string keyFile, CancellationToken cancellation)
    {
        _keys = new Lazy<ArchiveKeys>(() => ArchiveKeys.Load(keyFile));
        (_shell, Address, _target) = (shell, address, CommandTarget.Open(shell, address));
        (_progress, Cancellation) = (new TransferProgress(shell, "Replaying"), cancellation);
        Root = new ArchiveRoot(new ObjectStore(_target, TimeProvider.System, cancellation), () => _keys.Value);
    }

    public string Address { get; }

    public ArchiveRoot Root { get; }

    public CancellationToken Cancellation { get; }

    /// <summary>Whether it is the target in the configuration of a cluster.</summary>
    public bool IsConfigured { get; init; }

    /// <summary>Whether the user accepts that erased grains may return.</summary>
    public bool AllowsErased { get; init; }

    /// <summary>Null: any.</summary>
    public int? OnlyTimeline { get; init; }

    public string ScratchParent { get; init; } = Path.GetTempPath();

    /// <summary>Whether the user has chosen <see cref="ScratchParent"/>. Elsewhere, no records are left behind or trusted.</summary>
    public bool IsResumable { get; init; }

    /// <summary>Whether a damaged object was found, and the command went on without it.</summary>
    public bool HasWarned { get; private set; }

    public string Exported => Path.Combine(Scratch, "moment.tar.gz");

    /// <summary>Created on first use.</summary>
    private string Scratch => _scratch ??= CreateScratch(Guid.NewGuid().ToString("N"));

    /// <summary>Returns the timelines, or only <see cref="OnlyTimeline"/>.</summary>
    /// <exception cref="ArchiveException">There is no timeline.</exception>
    public async Task<List<TimelineRange>> ListAsync()
    {
        List<TimelineRange> ranges = (await ListAllAsync()).FindAll(range =>
            (OnlyTimeline ?? range.Timeline.Number) == range.Timeline.Number
        );
        return ranges.Count > 0
            ? ranges
            : throw new ArchiveException(
                OnlyTimeline is { } number
                    ? $"{Address} has no timeline {number}. 'lattice archive list' shows its timelines."
                    : $"{Address} has no archive. Check the target, and whether 'lattice status' shows a failure of the archive."
            );
    }

    /// <summary>Reads the timelines once for the whole command.</summary>
    public async Task<List<TimelineRange>> ListAllAsync() => _all ??= await TimelineRange.OfAllAsync(await Root.ListAsync(Warn));

    /// <exception cref="ArchiveException">The cluster has not written to this archive.</exception>
    public async Task<ulong> FindClusterAsync(string? id) =>
        (await ListAllAsync()).Find(range => $"{range.Timeline.Header.ClusterId:x16}" == id)?.Timeline.Header.ClusterId
        ?? throw new ArchiveException($"{Address} is not the archive of the cluster that has written this backup. Nothing was changed.");

    /// <inheritdoc cref="FindClusterAsync"/>
    public async Task<RestoreOptions> AddWithdrawalsAsync(RestoreOptions options, string? cluster)
    {
        (List<ArchivedWithdrawals> found, string? gap) = await ReadWithdrawalsAsync(await FindClusterAsync(cluster));
        return found.Aggregate(options with { UnreadList = gap ?? options.UnreadList }, (all, listed) => all.With(listed));
    }

    /// <summary>Returns the erasures of all clusters that have written to the archive.</summary>
    public async Task<ArchivedErasures> ReadErasuresAsync()
    {
        IEnumerable<ulong> clusters = (await ListAllAsync()).Select(range => range.Timeline.Header.ClusterId).Distinct();
        (List<ArchivedWithdrawals> Found, string? Gap)[] read = await Task.WhenAll(clusters.Select(ReadWithdrawalsAsync));
        WithdrawalList[] lists = [.. read.SelectMany(each => each.Found).Select(each => each.List).OfType<WithdrawalList>()];
        Erasure[] listed = [.. lists.SelectMany(list => list.ListErasures()).Select(erasure => new Erasure(erasure.Hash, erasure.AtMs))];
        return new ArchivedErasures(listed, AllowsErased ? null : FindGap());

        ErasureGap? FindGap()
        {
            if (read.Select(each => each.Gap).OfType<string>().FirstOrDefault() is { } unread)
            {
                return new ErasureGap(unread, UntilMs: ulong.MaxValue);
            }

            return listed.Length > 0 && lists.Max(list => list.ForgottenUntil) is { } until
                ? new ErasureGap($"The archive no longer lists the erasures until {Moment.Text(Moment.Of(until))}.", Moment.Of(until))
                : null;
        }
    }

    /// <param name="atMs">A time, or <see cref="TimeArgument.Latest"/>.</param>
    /// <param name="ignoresSeal">Whether a cluster that has taken over is lost, so that this archive has the latest writes.</param>
    /// <exception cref="ArchiveException">No timeline has it, or the choice is not certain.</exception>
    public async Task<ArchivedMoment> FindAsync(ulong atMs, bool ignoresSeal = false)
    {
        List<TimelineRange> ranges = await ListAsync();
        if (HasWarned && OnlyTimeline is null)
        {
            throw new ArchiveException("The timeline that cannot be read may be the right one. Choose another one with --timeline.");
        }

        (Timeline timeline, ulong foundMs) =
            atMs == TimeArgument.Latest
                ? TimelineSelection.Latest(ranges, ignoresSeal)
                : (await TimelineSelection.AtAsync(ranges, atMs), atMs);
        return new ArchivedMoment(timeline, foundMs);
    }

    public async Task<RestoredState> RestoreAsync(ulong atMs) => await RestoreAsync(await FindAsync(atMs));

    /// <summary>Restores a moment that a later command would not ask for again.</summary>
    public Task<RestoredState> RestoreOnceAsync(ArchivedMoment moment) => RestoreAsync(moment.Timeline, moment.AtMs);

    /// <summary>With <see cref="IsResumable"/>, continues what an earlier command with the same moment has left.</summary>
    public async Task<RestoredState> RestoreAsync(ArchivedMoment moment)
    {
        (Timeline timeline, ulong atMs) = moment;
        if (!IsResumable)
        {
            return await RestoreAsync(timeline, atMs);
        }

        // Another command may own the folder, so it is this one's only after the lock.
        string folder = CreateScratch(string.Create(CultureInfo.InvariantCulture, $"{timeline.Header.Id:x16}-{atMs}"));
        _held = DataDirectoryLock.Acquire(folder);
        (_scratch, _isUnfinished) = (folder, true);
        RestoredState state = await RestoreAsync(
            timeline,
            atMs,
            new ReplayJournal(new PhysicalDisk(), folder, TimeProvider.System, CheckpointInterval)
        );
        _isUnfinished = false;
        return state;
    }

    public PointInTime Replay(Timeline timeline, bool showsProgress, ReplayJournal? journal = null) =>
        new(timeline, new PhysicalDisk(), Scratch, CreateEngine)
        {
            Progress = showsProgress ? (bytes, atMs) => _progress.Report(bytes, $"at {Moment.Text(atMs)}") : null,
            Warn = Warn,
            Journal = journal,
        };

    /// <summary>Writes the state at a moment as a backup of the cluster: to a file, or else to <see cref="Exported"/>.</summary>
    /// <remarks>With <paramref name="encrypts"/>, the backup is encrypted with the key of the archive, if there is one.</remarks>
    public async Task<ReplayReport> ExportAsync(ArchivedMoment moment, string? file = null, bool encrypts = false)
    {
        ArchiveKeys keys = encrypts ? _keys.Value : ArchiveKeys.None;
        using RestoredState state = await RestoreAsync(moment);
        if (file is not null)
        {
            await RequireNoErasedDataAsync(state, moment.AtMs);
        }

        StateExport.Write(_shell, state, BackupManifest.Of(state), file ?? Exported, Cancellation, keys);
        return ReplayReport.Of(state);
    }

    public void Dispose()
    {
        _target.Dispose();
        _held?.Dispose();
        if (_isUnfinished)
        {
            _shell.Error.WriteLine($"lattice: The same command continues from {_scratch}. Otherwise delete that folder: it has records.");
        }
        else if (_scratch is not null)
        {
            Directory.Delete(_scratch, recursive: true);
        }
    }

    private async Task<RestoredState> RestoreAsync(Timeline timeline, ulong atMs, ReplayJournal? journal = null)
    {
        try
        {
            return await Replay(timeline, showsProgress: true, journal).RestoreAsync(atMs);
        }
        finally
        {
            _progress.Done();
        }
    }

    /// <summary>A file would outlive the archive's copy of such data, and does not know the erasure.</summary>
    private async Task RequireNoErasedDataAsync(RestoredState state, ulong atMs)
    {
        ArchivedErasures erasures = await ReadErasuresAsync();
        erasures.RequireCertain(state.Records([]).Select(found => found.Key), atMs);
        ErasedData erased = new ErasureFilter(erasures.Listed).After(atMs);
        IEnumerable<RecordOwner?> owners = state.Records([]).Select(found => RecordOwner.Of(found.Key.Span, found.Record.Value.Span));
        if (!erased.IsEmpty && owners.Any(owner => owner?.Kind != OwnedKind.Activation && erased.Contains(owner)))
        {
            throw new ArchiveException(
                "Nothing was exported, because that moment has data of grains that were erased since. Export a later one. "
                    + "Or restore it with 'lattice restore --copy', which leaves them out, and back up the copy."
            );
        }
    }

    private async Task<(List<ArchivedWithdrawals> Found, string? Gap)> ReadWithdrawalsAsync(ulong cluster)
    {
        var later = new LaterWithdrawals(_shell, () => _keys.Value, cluster, Cancellation);
        return (await later.ReadAsync(Root), later.Gap);
    }

    private void Warn(string message)
    {
        HasWarned = true;
        _shell.Error.WriteLine($"lattice: {message}");
    }

    private string CreateScratch(string name)
    {
        string path = Path.Combine(Directory.CreateDirectory(ScratchParent).FullName, $"lattice-replay-{name}");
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
