using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Snapshots;
using Lattice.Core.Startup;
using Lattice.Core.State;
using Lattice.Core.Verification;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Writes the node's snapshot files: portable copies of all its groups, for backups and to seed another node. Recovery does not
/// need them. So a new file is written only after at least its size has been written to the log, and on a large node only
/// once a day. Operators can request a file at any time. Blocks on the disk, and writes one file at a time.
/// </summary>
internal sealed class SnapshotFileStore
{
    private static readonly TimeSpan IntervalOfLargeNode = TimeSpan.FromDays(1);

    private readonly NodeCore _core;
    private readonly NodeCoreOptions _options;
    private readonly IDisk _disk;
    private readonly TimeProvider _time;
    private readonly string _directory;
    private readonly Lock _gate = new();
    private readonly SnapshotRetention _retention;
    private volatile bool _isOperatorWaiting;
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
        SnapshotFile.RemoveUnfinished(disk, _directory);
        _retention = new SnapshotRetention(disk, options, _directory);
        _lastNumber = _retention.Numbers().LastOrDefault();
        _latest = _lastNumber == 0 ? null : Load(Path.Combine(_directory, SnapshotFile.NameOf(_lastNumber)));
    }

    /// <summary>The newest snapshot file; null: there is none, or it is unreadable. Thread-safe.</summary>
    public SnapshotFacts? Latest => Volatile.Read(ref _latest);

    /// <summary>Number of files written since the start. Thread-safe.</summary>
    public long Written => Interlocked.Read(ref _written);

    private bool IsLarge => _core.Sizes.TotalBytes > _options.LargeStateBytes;

    /// <summary>Writes a snapshot file if one is due, none is being written, and there is enough free space.</summary>
    /// <param name="loggedBytes">Bytes written to the log since the start.</param>
    /// <param name="stop">Abandons the file, as a full volume and an operator's request do.</param>
    /// <returns>The time that the file took; null: none was written.</returns>
    public TimeSpan? WriteIfDue(long loggedBytes, CancellationToken stop)
    {
        if (!_gate.TryEnter())
        {
            return null;
        }

        try
        {
            if (IsDue(loggedBytes) && TryWrite(isAutomatic: true, _ => ThrowIfUnwanted(stop)) is not null)
            {
                _loggedAtLast = loggedBytes;
                return _latest!.Took;
            }

            if (IsLarge)
            {
                _retention.RemoveEarlierAutomatic();
            }

            return null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (DiskFullException)
        {
            // Snapshot files are optional, so writes are not rejected. The next attempt needs more free space than there is now.
            _lastBytes = Math.Max(_lastBytes, _disk.FreeBytes(_directory));
            return null;
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Writes a snapshot file immediately, in place of an automatic one that is being written.</summary>
    /// <param name="loggedBytes">Bytes written to the log since the start.</param>
    /// <param name="progress">Called with the current size of the file.</param>
    /// <returns>The written file; null: a group did not respond in time.</returns>
    /// <exception cref="DiskFullException">Not enough free space. Existing snapshot files are unchanged.</exception>
    public WrittenSnapshot? Write(long loggedBytes, Action<long> progress)
    {
        _isOperatorWaiting = true;
        lock (_gate)
        {
            _isOperatorWaiting = false;
            WrittenSnapshot? snapshot = TryWrite(isAutomatic: false, progress);
            _loggedAtLast = snapshot is null ? _loggedAtLast : loggedBytes;
            return snapshot;
        }
    }

    /// <summary>Replaces all snapshot files by a new one, if there is any. Returns false if a group did not respond in time.</summary>
    /// <exception cref="DiskFullException">Not enough free space. Existing snapshot files are unchanged.</exception>
    public bool TryReplaceAll(CancellationToken stop)
    {
        lock (_gate)
        {
            bool hasFiles = _retention.Numbers().Any() || _disk.Exists(Path.Combine(_directory, SnapshotFile.LatestName));
            if (hasFiles && TryWrite(isAutomatic: true, _ => ThrowIfUnwanted(stop)) is null)
            {
                return false;
            }

            _retention.RemoveAllBut(_lastNumber);
            return true;
        }
    }

    // An automatic file takes at most half of the space that is left for records.
    private bool IsDue(long loggedBytes) =>
        !_core.DiskFull
        && _core.Replicas.All(r => r.Status is { Applied.Index: 0 } or { Verification: VerificationState.Off or VerificationState.Agrees })
        && AppliedSinceLast() >= (ulong)_options.SnapshotInterval
        && loggedBytes - _loggedAtLast >= _lastBytes
        && !(IsLarge && (_time.GetUtcNow() - _latest?.At)?.Duration() < IntervalOfLargeNode)
        && _disk.FreeBytes(_directory) - _options.ReserveBytes > 2 * Math.Max(_lastBytes, _core.Sizes.TotalBytes);

    private void ThrowIfUnwanted(CancellationToken stop)
    {
        if (stop.IsCancellationRequested || _isOperatorWaiting || _core.DiskFull)
        {
            throw new OperationCanceledException();
        }
    }

    private WrittenSnapshot? TryWrite(bool isAutomatic, Action<long> progress)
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

        _retention.Record(snapshot.Info.Number, isAutomatic);
        string path = snapshot.Write(_disk, _directory, progress);
        _lastNumber = snapshot.Info.Number;
        _lastApplied = snapshot.Groups.ToDictionary(group => group.Group, group => group.Metadata.Position.Index);
        using (IDiskFile file = _disk.Open(path, DiskFileMode.Read))
        {
            _lastBytes = file.Length;
        }

        Volatile.Write(ref _latest, new SnapshotFacts(_time.GetUtcNow(), _lastBytes, _time.GetElapsedTime(began)));
        Interlocked.Increment(ref _written);
        _retention.RemoveOld(_lastNumber, keepsAutomatic: !IsLarge);
        return new WrittenSnapshot(
            path,
            snapshot.Info.Number,
            _lastBytes,
            [.. snapshot.Groups.Select(group => group.Metadata.Position.Index)]
        );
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
}

/// <summary>A written snapshot file.</summary>
/// <param name="Number">Sum of the groups' applied indexes.</param>
/// <param name="Applied">Applied index of each group, ordered by group.</param>
public sealed record WrittenSnapshot(string Path, ulong Number, long Bytes, IReadOnlyList<ulong> Applied);

/// <summary>Metrics of the newest snapshot file.</summary>
/// <param name="At">Time of creation.</param>
/// <param name="Took">Duration of the write; zero if it was written before the start.</param>
internal sealed record SnapshotFacts(DateTimeOffset At, long Bytes, TimeSpan Took);
