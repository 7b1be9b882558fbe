using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Writes the node's snapshot files: portable copies of all its groups, for backups and to seed another node. Recovery does not
/// need them. So a new file is written only after at least its size has been written to the log. This limits the write
/// amplification of large states. Operators can request a file at any time. Blocks on the disk, and writes one file at a time.
/// </summary>
internal sealed class SnapshotFileStore
{
    private readonly NodeCore _core;
    private readonly NodeCoreOptions _options;
    private readonly IDisk _disk;
    private readonly TimeProvider _time;
    private readonly string _directory;
    private readonly Lock _gate = new();
    private ulong _lastNumber;
    private long _lastBytes;
    private long _loggedAtLast;
    private SnapshotFacts? _latest;
    private long _written;

    // Applied index of each group in the newest file.
    private Dictionary<uint, ulong> _lastApplied = [];

    public SnapshotFileStore(NodeCore core, NodeCoreOptions options, IDisk disk, TimeProvider time)
    {
        (_core, _options, _disk, _time) = (core, options, disk, time);
        _directory = Path.Combine(options.DataDirectory, "snapshots");
        disk.CreateDirectory(_directory);
        _lastNumber = Numbers().LastOrDefault();
        _latest = _lastNumber == 0 ? null : Load(Path.Combine(_directory, SnapshotFile.NameOf(_lastNumber)));
    }

    /// <summary>The newest snapshot file; null: there is none, or it is unreadable. Thread-safe.</summary>
    public SnapshotFacts? Latest => Volatile.Read(ref _latest);

    /// <summary>Number of files written since the start. Thread-safe.</summary>
    public long Written => Interlocked.Read(ref _written);

    /// <summary>Writes a snapshot file if one is due, none is being written, and there is enough free space.</summary>
    /// <param name="loggedBytes">Bytes written to the log since the start.</param>
    public void WriteIfDue(long loggedBytes)
    {
        if (!_gate.TryEnter())
        {
            return;
        }

        try
        {
            if (IsDue(loggedBytes) && TryWrite(progress: null) is not null)
            {
                _loggedAtLast = loggedBytes;
            }
        }
        catch (DiskFullException)
        {
            // Snapshot files are optional, so writes are not rejected. The next attempt needs more free space than there is now.
            _lastBytes = Math.Max(_lastBytes, _disk.FreeBytes(_directory));
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Writes a snapshot file immediately, or after the current one.</summary>
    /// <param name="loggedBytes">Bytes written to the log since the start.</param>
    /// <param name="progress">Called with the current size of the file.</param>
    /// <returns>The written file; null: a group did not respond in time.</returns>
    /// <exception cref="DiskFullException">Not enough free space. Existing snapshot files are unchanged.</exception>
    public WrittenSnapshot? Write(long loggedBytes, Action<long> progress)
    {
        lock (_gate)
        {
            WrittenSnapshot? snapshot = TryWrite(progress);
            _loggedAtLast = snapshot is null ? _loggedAtLast : loggedBytes;
            return snapshot;
        }
    }

    // On an almost full volume, the remaining space is reserved for operators' requests.
    private bool IsDue(long loggedBytes) =>
        !_core.DiskFull
        && _core.Replicas.All(r => r.Status is { Applied.Index: 0 } or { Verification: VerificationState.Off or VerificationState.Agrees })
        && AppliedSinceLast() >= (ulong)_options.SnapshotInterval
        && loggedBytes - _loggedAtLast >= _lastBytes
        && _disk.FreeBytes(_directory) > _lastBytes;

    private WrittenSnapshot? TryWrite(Action<long>? progress)
    {
        long began = _time.GetTimestamp();

        // The sum of the applied indexes falls when a group leaves the node, but the newest file needs the highest number.
        using NodeSnapshot? snapshot = NodeSnapshot
            .TakeAsync(_core, _options, _time, _core.Catalog.Replicas > 0 ? _lastNumber + 1 : 0)
            .GetAwaiter()
            .GetResult();
        if (snapshot is null)
        {
            return null;
        }

        string path = snapshot.Write(_disk, _directory, progress);
        _lastNumber = snapshot.Info.Number;
        _lastApplied = snapshot.Groups.ToDictionary(group => group.Group, group => group.Metadata.Position.Index);
        using (IDiskFile file = _disk.Open(path, DiskFileMode.Read))
        {
            _lastBytes = file.Length;
        }

        Volatile.Write(ref _latest, new SnapshotFacts(_time.GetUtcNow(), _lastBytes, _time.GetElapsedTime(began)));
        Interlocked.Increment(ref _written);
        RemoveOld();
        return new WrittenSnapshot(
            path,
            snapshot.Info.Number,
            _lastBytes,
            [.. snapshot.Groups.Select(group => group.Metadata.Position.Index)]
        );
    }

    /// <summary>
    /// Deletes all but the newest files. Always keeps the last written one: after a recovery that lost entries, numbers restart
    /// lower.
    /// </summary>
    private void RemoveOld()
    {
        foreach (ulong old in Numbers().Where(number => number != _lastNumber).SkipLast(_options.KeepSnapshots - 1))
        {
            _disk.Delete(Path.Combine(_directory, SnapshotFile.NameOf(old)));
        }

        _disk.SyncDirectory(_directory);
    }

    private SnapshotFacts? Load(string path)
    {
        try
        {
            using SnapshotFileReader reader = SnapshotFile.Open(_disk, path);
            using IDiskFile file = _disk.Open(path, DiskFileMode.Read);
            _lastApplied = reader.Sections.ToDictionary(section => section.Group, section => section.Position.Index);
            return new SnapshotFacts(DateTimeOffset.FromUnixTimeMilliseconds((long)reader.Info.CreatedMs), file.Length, TimeSpan.Zero);
        }
        catch (SnapshotCorruptException)
        {
            // The scrub reports the damage and stops the node. Here, only the metrics are missing.
            return null;
        }
    }

    private ulong AppliedSinceLast() =>
        (ulong)_core.Replicas.Sum(r => Math.Max(0, (long)r.Status.Applied.Index - (long)_lastApplied.GetValueOrDefault(r.Group)));

    /// <summary>Numbers of the existing snapshot files, in ascending order.</summary>
    private IEnumerable<ulong> Numbers() =>
        _disk
            .List(_directory)
            .Where(name => name.StartsWith("snapshot-", StringComparison.Ordinal) && name.EndsWith(".snap", StringComparison.Ordinal))
            .Select(name => ulong.TryParse(name.AsSpan(9, name.Length - 14), out ulong number) ? number : 0)
            .Where(number => number > 0)
            .Order();
}

/// <summary>A written snapshot file.</summary>
/// <param name="Number">Sum of the groups' applied indexes.</param>
/// <param name="Applied">Applied index of each group, ordered by group.</param>
public sealed record WrittenSnapshot(string Path, ulong Number, long Bytes, IReadOnlyList<ulong> Applied);

/// <summary>Metrics of the newest snapshot file.</summary>
/// <param name="At">Time of creation.</param>
/// <param name="Took">Duration of the write; zero if it was written before the start.</param>
internal sealed record SnapshotFacts(DateTimeOffset At, long Bytes, TimeSpan Took);
