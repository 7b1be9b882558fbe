using Lattice.Core.Disk;
using Lattice.Core.Groups;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Core.Maintenance;

/// <summary>
/// Removes the bytes of deleted records from all files of a node, also if it is idle. The log, the changes for watches, the results in
/// sessions, the engine's files and the snapshot files may have them. Blocks on the disk.
/// </summary>
internal sealed class DiskPurge(StorageParts storage, NodeCoreOptions options, IDisk disk, TimeProvider time, IGroupWriter writer)
{
    private const int MaxFileBytes = 256;
    private const int PausePerDuration = 20;

    private static readonly TimeSpan LongestPause = TimeSpan.FromDays(1);
    private static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(10);

    private readonly NodeCore _core = storage.Core;
    private readonly string _file = Path.Combine(options.DataDirectory, "purged");
    private volatile string? _requested;
    private volatile string? _done;
    private Cut? _cut;
    private long _wokenAt;
    private (long At, TimeSpan Length) _pause;

    /// <summary>The last request that is completed; null until the first request has been looked at. Thread-safe.</summary>
    public string? Done => _done;

    /// <summary>Asks for a purge of all that the replicas have deleted by now, unless one with this id is done. Thread-safe.</summary>
    public void Request(string id) => _requested = id;

    /// <summary>Takes the steps that are possible now.</summary>
    public void Continue(CancellationToken cancellation)
    {
        if (_requested is not { } requested || requested == (_done ??= disk.ReadText(_file, MaxFileBytes) ?? ""))
        {
            return;
        }

        try
        {
            _cut ??= time.GetElapsedTime(_pause.At) < _pause.Length || _core.DiskFull ? null : TryCut(requested, cancellation);
            if (_cut is { } cut && HaveCopiesExpired(cut, cancellation) && TryDropLog(cut) && TryRewrite(cancellation))
            {
                disk.ReplaceText(_file, cut.Id);
                (_done, _cut) = (cut.Id, null);
            }
        }
        catch (Exception e) when (e is DiskFullException or OperationCanceledException)
        {
            // The next call continues.
        }
    }

    private Cut? TryCut(string id, CancellationToken cancellation)
    {
        uint segment = _core.Log.BeginSegment();
        var ends = new Dictionary<uint, End>();
        foreach (uint group in _core.Replicas.Select(replica => replica.Group))
        {
            if (Call(group, loop => new End(loop.Log.LastIndex, loop.State.Revision), cancellation) is not { } end)
            {
                return null;
            }

            ends[group] = end;
        }

        _wokenAt = time.GetTimestamp();
        return new Cut(id, segment, ends);
    }

    /// <summary>A change for watches has the deleted value, and so has the result of a command whose condition has failed.</summary>
    private bool HaveCopiesExpired(Cut cut, CancellationToken cancellation)
    {
        uint[] waiting =
        [
            .. from pair in cut.Ends
            where pair.Key != 0 && _core.Find(pair.Key) is not null
            where Call(pair.Key, loop => HasCopies(loop, pair.Value) ? null : pair.Value, cancellation) is null
            select pair.Key,
        ];

        // Only a new entry removes idle sessions.
        if (time.GetElapsedTime(_wokenAt) > options.Limits.SessionTimeout / 10)
        {
            _wokenAt = time.GetTimestamp();
            Array.ForEach(waiting, group => writer.Write(group, WriteBatch.EncodeInternal(new Command([], [])), static _ => { }));
        }

        return waiting is [];

        static bool HasCopies(ReplicaLoop loop, End end) =>
            loop.State.OldestActivity <= end.Index || loop.State.SystemRecords.History.OldestRevision <= end.Revision;
    }

    /// <summary>The replicas drop their entries in their own time, so a later call finds the segments obsolete.</summary>
    private bool TryDropLog(Cut cut)
    {
        _core.Checkpoints.Flush();
        foreach (Replica replica in _core.Replicas)
        {
            ulong end = cut.Ends.GetValueOrDefault(replica.Group)?.Index ?? 0;
            ulong upTo = _core.Hold.Limit(replica.Group, Math.Min(replica.DurableIndex, end));
            if (upTo >= replica.Status.FirstIndex)
            {
                replica.Do(loop => loop.Compact(upTo));
            }
        }

        _core.Log.RemoveObsoleteSegments();
        return _core.Log.OldestSegment >= cut.Segment;
    }

    private bool TryRewrite(CancellationToken cancellation)
    {
        VolumeSpace space = _core.Space.Latest;
        long neededBytes = storage.Engine.BlobBytes + RocksDbOptions.SmallCompactionBytes + (storage.Snapshots.Latest?.Bytes ?? 0);
        long began = time.GetTimestamp();
        if (space.FreeBytes - space.ReserveBytes < neededBytes || !storage.Snapshots.TryReplaceAll(cancellation))
        {
            return false;
        }

        storage.Scrub.Hurry();
        storage.Engine.Rewrite(cancellation);
        _pause = (time.GetTimestamp(), new TimeSpan(Math.Min(PausePerDuration * time.GetElapsedTime(began).Ticks, LongestPause.Ticks)));
        return true;
    }

    /// <summary>Returns null if the replica does not answer.</summary>
    private End? Call(uint group, Func<ReplicaLoop, End?> read, CancellationToken cancellation)
    {
        Task<End?> answer = _core.CallAsync(group, read, absent: null);
        return answer.Wait(LongestCall, cancellation) ? answer.GetAwaiter().GetResult() : null;
    }

    private sealed record End(ulong Index, ulong Revision);

    /// <summary>All that is to be purged lies before this segment, and before the end of each group.</summary>
    private sealed record Cut(string Id, uint Segment, Dictionary<uint, End> Ends);
}
