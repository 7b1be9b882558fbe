using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Archive.Timelines;
using Lattice.Client.Core.Applications;
using Lattice.Core.Disk;
using Lattice.Core.Replay;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Wire;

namespace Lattice.Node.Standby;

/// <summary>A snapshot in a durable state of its own, which the data directory does not name yet.</summary>
internal sealed record LoadedSnapshot(FollowedState State, LoadedState Description, Checkpoint Start);

/// <summary>Loads a snapshot in the background, beside the state that the node has. A download continues after a restart.</summary>
internal sealed class SnapshotLoader(StandbyDirectory directory, StandbyDevices devices) : IAsyncDisposable
{
    private readonly CancellationTokenSource _disposed = new();

    // The snapshots that have failed. Those with missing objects or keys are tried again when no other one is left.
    private readonly Dictionary<(ulong Timeline, SnapshotName Name), Exception> _failed = [];
    private (ulong Timeline, SnapshotName Name) _chosen;
    private Task<LoadedSnapshot>? _loading;
    private long _bytes;

    /// <inheritdoc cref="StandbyStatus.LoadedBytes"/>
    public long? Bytes => _loading is null ? null : Volatile.Read(ref _bytes);

    /// <summary>Why the last attempt has failed; null if it has not.</summary>
    public string? Failure { get; private set; }

    /// <summary>Begins to load the first usable one of some snapshots. Returns it; null if there is none.</summary>
    public SnapshotName? TryBegin(Timeline timeline, SnapshotName[] preferredFirst)
    {
        (ulong Timeline, SnapshotName Name)[] all = [.. preferredFirst.Select(name => (timeline.Header.Id, name))];
        if (Array.TrueForAll(all, _failed.ContainsKey))
        {
            _failed.Where(failed => failed.Value is ArchiveException).ToList().ForEach(failed => _failed.Remove(failed.Key));
        }

        if (all.Except(_failed.Keys).ToArray() is not [var first, ..])
        {
            return null;
        }

        directory.DeleteLeftovers();
        int number = (directory.File.State?.Number ?? 0) + 1;
        (_chosen, _bytes) = (first, 0);
        _loading = Task.Run(() => LoadAsync(timeline, first.Name, number));
        return first.Name;
    }

    /// <summary>Returns the snapshot once it is loaded.</summary>
    public async Task<LoadedSnapshot?> TakeAsync()
    {
        if (_loading is not { IsCompleted: true } ended)
        {
            return null;
        }

        _loading = null;
        try
        {
            LoadedSnapshot loaded = await ended;
            Failure = null;
            return loaded;
        }
        catch (Exception e) when (e is IOException or SnapshotCorruptException or StateFormatException)
        {
            Failure = $"The snapshot of {Moment.Text(_chosen.Name.TakenMs)} cannot be loaded. {e.Message}";
            if (e is ArchiveException or SnapshotCorruptException or StateFormatException)
            {
                _failed[_chosen] = e;
            }

            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        if (_loading is { } loading)
        {
            _loading = null;
            await ((Task)loading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (loading.IsCompletedSuccessfully)
            {
                (await loading).State.Dispose();
            }
        }
    }

    private async Task<LoadedSnapshot> LoadAsync(Timeline timeline, SnapshotName name, int number)
    {
        IDisk disk = devices.Disk;
        string path = Path.Combine(directory.Download, "archived.snap");
        disk.CreateDirectory(directory.Download);
        ulong completeMs = (await timeline.ReadAsync(name)).CompleteMs;
        var journal = new ReplayJournal(disk, directory.Download, devices.Time, TimeSpan.Zero);
        await new SnapshotDownload(timeline, disk, path) { Journal = journal }.RunAsync(name, Count);

        FollowedState state = Install(path, number);
        try
        {
            List<byte[]> memberships = state.FindKeys(ProviderRecords.IsKeyOfMembership, ProviderRecords.IsMembership, _disposed.Token);
            var description = new LoadedState(number, timeline.Header, name.TakenMs, [.. memberships]);
            state.Flush();
            return new LoadedSnapshot(state, description, new Checkpoint(name.FirstSegment, completeMs, completeMs));
        }
        catch
        {
            state.Dispose();
            throw;
        }
    }

    private FollowedState Install(string path, int number)
    {
        IDisk disk = devices.Disk;
        try
        {
            using SnapshotFileReader file = SnapshotFile.Open(new ObservedFile(disk.Open(path, DiskFileMode.Read), Count), path);
            disk.CreateDirectory(directory.PathOfState(number));
            return FollowedState.Load(devices.OpenEngine(directory.PathOfState(number)), devices.Options, file);
        }
        catch (SnapshotCorruptException)
        {
            // The damage may be that of the local file.
            disk.Directories.Delete(directory.Download);
            throw;
        }
    }

    private void Count(int bytes)
    {
        _disposed.Token.ThrowIfCancellationRequested();
        Interlocked.Add(ref _bytes, bytes);
    }
}
