using Lattice.Etcd.Mvcc;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Keys;

/// <summary>
/// The watchers of one stream. Commits push changes to them and never wait. If the client reads too slowly, its watchers continue from the
/// history, unless that is compacted first. One task calls the members, except for <see cref="Push"/> and <see cref="Fail"/>.
/// </summary>
internal sealed class WatchSession(KeySpace space, Func<long, ResponseHeader> header) : IDisposable
{
    public const int MaxWatchersPerNode = 250_000;

    private const long NoWatcher = -1;

    private const int MaxRangeBytes = 16 << 10;
    private const long MaxPendingBytes = 64 << 20;

    // Limits the time for which a turn holds the lock.
    private const int HistoryPerTurn = 10_000;

    private readonly Dictionary<long, Watcher> _watchers = [];
    private readonly List<Watcher> _ready = [];
    private readonly Queue<Watcher> _behind = [];
    private long _pendingBytes;
    private long _nextId;
    private bool _hasFailed;
    private bool _owesProgress;

    /// <summary>Pulsed when <see cref="Take"/> has work.</summary>
    public Signal Changed { get; } = new();

    public IEnumerable<Watcher> Watchers => _watchers.Values;

    /// <summary>The stream's token or user, with the shares of all; null without authentication.</summary>
    public (string Name, FairShare Shares)? Owner { get; init; }

    public static EtcdRange RangeOf(WatchCreateRequest request) =>
        new(request.Key.IsEmpty ? EtcdRange.Zero : request.Key, request.RangeEnd);

    /// <param name="rejection">Why the client may not have the watcher; null if it may.</param>
    public WatchResponse Create(WatchCreateRequest request, string? rejection = null)
    {
        EtcdRange range = RangeOf(request);
        lock (space.Lock)
        {
            long revision = space.Position is null ? throw Errors.Reloaded : space.Store.Committed.Revision;
            var response = new WatchResponse
            {
                Header = header(revision),
                Created = true,
                WatchId = NoWatcher,
            };
            response.CancelReason =
                rejection is not null ? rejection
                : range.IsEmpty ? "mvcc: watcher range is empty"
                : request.WatchId != 0 && _watchers.ContainsKey(request.WatchId) ? "mvcc: duplicate watch ID provided on the WatchStream"
                : space.Watchers.Count >= MaxWatchersPerNode ? Errors.TooManyRequests.Status.Detail
                : request.CalculateSize() > MaxRangeBytes ? Errors.RequestTooLarge.Status.Detail
                : Owner is var (name, shares) && !shares.TryTake(name) ? Errors.TooManyRequests.Status.Detail
                : "";
            response.Canceled = response.CancelReason.Length > 0;
            if (!response.Canceled)
            {
                response.WatchId = request.WatchId != 0 ? request.WatchId : NewId();
                long next = request.StartRevision == 0 ? revision + 1 : request.StartRevision;
                var watcher = new Watcher(this, response.WatchId, range, request) { Next = next, IsSynced = next > revision };
                _watchers.Add(watcher.Id, watcher);
                space.Watchers.Add(watcher);
                if (!watcher.IsSynced)
                {
                    _behind.Enqueue(watcher);
                }
            }

            return response;
        }
    }

    /// <summary>Returns null if there is no such watcher.</summary>
    public WatchResponse? Cancel(long id)
    {
        lock (space.Lock)
        {
            if (!_watchers.Remove(id, out Watcher? watcher))
            {
                return null;
            }

            Remove(watcher);
            watcher.Pending.Clear();
            return new WatchResponse
            {
                Header = header(space.Store.Committed.Revision),
                WatchId = id,
                Canceled = true,
            };
        }
    }

    public void RequestProgress() => _owesProgress = true;

    /// <summary>Returns the responses that are due. A progress notification follows all events up to its revision.</summary>
    /// <param name="notifiesIdle">Whether the periodic progress notifications are due.</param>
    public IEnumerable<WatchResponse> Take(bool notifiesIdle)
    {
        var batches = new List<(Watcher Watcher, List<List<Change>> Changes)>();
        var notices = new List<WatchResponse>();
        lock (space.Lock)
        {
            if (_hasFailed)
            {
                throw Errors.Reloaded;
            }

            foreach (Watcher watcher in _ready)
            {
                batches.Add((watcher, watcher.Pending));
                (watcher.Pending, watcher.IsIdle) = ([], false);
            }

            _ready.Clear();
            _pendingBytes = 0;
            ReadHistory(batches, notices);
            AddProgress(notices, notifiesIdle);
        }

        return batches.SelectMany(batch => WatchResponses.Of(batch.Watcher, batch.Changes, header)).Concat(notices);
    }

    public void Push(Watcher watcher, List<Change> changes, long bytes)
    {
        if (!watcher.IsSynced)
        {
            return;
        }

        if (_pendingBytes > MaxPendingBytes)
        {
            (watcher.IsSynced, watcher.Next) = (false, Math.Max(watcher.Next, changes[0].Current.ModRevision));
            _behind.Enqueue(watcher);
            return;
        }

        if (watcher.Pending.Count == 0)
        {
            _ready.Add(watcher);
        }

        watcher.Pending.Add(changes);
        _pendingBytes += bytes;
        Changed.Pulse();
    }

    public void Fail()
    {
        _hasFailed = true;
        Changed.Pulse();
    }

    public void Dispose()
    {
        lock (space.Lock)
        {
            foreach (Watcher watcher in _watchers.Values)
            {
                Remove(watcher);
            }

            _watchers.Clear();
        }
    }

    private void Remove(Watcher watcher)
    {
        space.Watchers.Remove(watcher);
        Owner?.Shares.Release(Owner.Value.Name);
    }

    private long NewId()
    {
        while (_watchers.ContainsKey(_nextId))
        {
            _nextId++;
        }

        return _nextId++;
    }

    private void ReadHistory(List<(Watcher, List<List<Change>>)> batches, List<WatchResponse> notices)
    {
        (VersionIndex index, StoreState state) = (space.Store.Index, space.Store.Committed);
        for (int budget = HistoryPerTurn; budget > 0 && _behind.TryDequeue(out Watcher? watcher); budget--)
        {
            if (_watchers.GetValueOrDefault(watcher.Id) != watcher)
            {
                continue;
            }

            // A client that has seen revisions of an abandoned history has to list again, as after a compaction.
            if ((watcher.Next < state.Compacted ? state.Compacted : index.EndOfGap(watcher.Next - 1) + 1) is { } oldest)
            {
                notices.Add(new WatchResponse(Cancel(watcher.Id)) { Header = header(0), CompactRevision = oldest });
                continue;
            }

            int first = index.PositionOf(watcher.Next);
            long last = first + budget < index.Changes.Count ? index.Changes[first + budget].Current.ModRevision : state.Revision;
            watcher.Next = Math.Max(watcher.Next, Math.Min(last, state.Revision) + 1);
            int count = index.PositionOf(watcher.Next) - first;
            budget -= count;
            batches.Add(
                (
                    watcher,
                    [
                        [.. index.Changes.Skip(first).Take(count).Where(change => watcher.Range.Contains(change.Current.Key))],
                    ]
                )
            );
            watcher.IsSynced = watcher.Next > state.Revision;
            if (!watcher.IsSynced)
            {
                _behind.Enqueue(watcher);
            }
        }

        if (_behind.Count > 0)
        {
            Changed.Pulse();
        }
    }

    private void AddProgress(List<WatchResponse> notices, bool notifiesIdle)
    {
        // Clients resume after the revision of a notification, so it must not precede the start of a watcher.
        long revision = space.Store.Committed.Revision;
        bool IsCurrent(Watcher watcher) => watcher.IsSynced && watcher.Next <= revision + 1;

        if (_owesProgress && _watchers.Values.All(IsCurrent))
        {
            _owesProgress = false;
            notices.Add(new WatchResponse { Header = header(revision), WatchId = NoWatcher });
        }

        foreach (Watcher watcher in notifiesIdle ? _watchers.Values.Where(w => w.Request.ProgressNotify) : [])
        {
            if (watcher.IsIdle && IsCurrent(watcher))
            {
                notices.Add(new WatchResponse { Header = header(revision), WatchId = watcher.Id });
            }

            watcher.IsIdle = true;
        }
    }
}
