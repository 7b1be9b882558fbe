using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replication;

/// <summary>
/// Answers queries for changes, and keeps those that wait for one. A replica holds nothing else for a watcher, so a slow one costs it
/// nothing. Used by the replica's loop.
/// </summary>
internal sealed class WatchQueue(StateMachine state, HistoryRetention retention, IReplicaContext context, TimeProvider time)
{
    // A watch that begins or catches up waits this long for earlier locks, and for the group to record its topic.
    private const int StartWaitMs = 500;

    // Between two queries of a feed, its watchers still count.
    private static readonly TimeSpan FeedTimeout = TimeSpan.FromSeconds(3);

    private readonly List<Waiter> _waiting = [];
    private readonly Dictionary<ulong, (Waiter? Waiter, uint Watchers, long SeenAt)> _feeds = [];
    private ulong _version;

    private sealed class Waiter(ChangeQuery query, Action<Outcome> completed, long arrivedAt, long addedBytes, ulong revision)
    {
        public ChangeQuery Query => query;

        public long ArrivedAt => arrivedAt;

        /// <summary><see cref="ChangeHistory.AddedBytes"/> at the arrival.</summary>
        public long AddedBytes => addedBytes;

        /// <summary>The group's revision at the arrival.</summary>
        public ulong Revision => revision;

        /// <summary>No requested change is below this revision.</summary>
        public ulong From { get; set; } = query.From;

        /// <summary>Whether it has reached the end of the history, and waits for earlier locks.</summary>
        public bool AwaitsLocks { get; set; }

        /// <summary>Null once the query is answered.</summary>
        public Action<Outcome>? Completed { get; set; } = completed;
    }

    public bool IsEmpty => _waiting.Count + _feeds.Count == 0;

    /// <summary>Number of watches that wait for changes here, as of the last tick.</summary>
    public long Watchers { get; private set; }

    /// <summary>Whether the group has given up slots. They may already change in their target, before the history has the move.</summary>
    private bool IsSwitching => state.Slots.Table?.Move is { Role: SlotMoveRole.Source };

    /// <summary>Adds a query that may read the applied state.</summary>
    public void Add(ReadOnlyMemory<byte> batch, Action<Outcome> completed, int leader)
    {
        ChangeQuery? query = ChangeQuery.TryDecode(batch);
        if (query is null)
        {
            completed(Refusal(RefusalReason.Malformed, "The query for changes is malformed.", leader));
        }
        else if (_waiting.Count >= ChangeQuery.MaxWaiting)
        {
            completed(Outcome.Failed(OutcomeKind.Overloaded, leader));
        }
        else
        {
            Add(new Waiter(query, completed, time.GetTimestamp(), state.SystemRecords.History.AddedBytes, state.Revision), leader);
        }
    }

    /// <summary>Answers the queries for which changes were applied.</summary>
    public void Answer(int leader)
    {
        ulong version = state.SystemRecords.History.Version;
        if (version != _version)
        {
            _version = version;
            AnswerWaiting(leader);
        }
    }

    /// <summary>Answers the queries that have waited long enough.</summary>
    public void Tick(int leader)
    {
        long now = time.GetTimestamp();
        _waiting.RemoveAll(waiter =>
        {
            bool isNew = waiter.Query.From == 0;
            bool isDue = time.GetElapsedTime(waiter.ArrivedAt, now).TotalMilliseconds >= (isNew ? StartWaitMs : waiter.Query.WaitMs);
            return waiter.Completed is null || ((isNew || isDue) && TryAnswer(waiter, isDue, leader));
        });
        Watchers = 0;
        foreach ((ulong feed, (_, uint watchers, long seenAt)) in _feeds)
        {
            Watchers += time.GetElapsedTime(seenAt, now) > FeedTimeout && _feeds.Remove(feed) ? 0 : watchers;
        }
    }

    public void RefuseAll(OutcomeKind kind)
    {
        _waiting.ForEach(waiter => waiter.Completed?.Invoke(Outcome.Failed(kind)));
        _waiting.Clear();
        _feeds.Clear();
        Watchers = 0;
    }

    private void AnswerWaiting(int leader) => _waiting.RemoveAll(waiter => TryAnswer(waiter, isDue: false, leader));

    private void Add(Waiter waiter, int leader)
    {
        ChangeQuery query = waiter.Query;
        if (state.SystemRecords.History.Topics.Find(query.Topic.Span) is not null)
        {
            retention.Keep(query.Topic.Span);
        }

        // During a switch, a watch that catches up would repeat its query at once. It waits for the next tick.
        bool isAnswered = TryAnswer(waiter, isDue: query is { From: > 0, WaitMs: 0 } && !IsSwitching, leader);
        if (!isAnswered)
        {
            _waiting.Add(waiter);
        }

        if (query.WaitMs > 0)
        {
            if (_feeds.Remove(query.Feed, out var former) && former.Waiter is { } replaced)
            {
                TryAnswer(replaced, isDue: true, leader);
            }

            if (_feeds.Count < ChangeQuery.MaxWaiting)
            {
                _feeds.Add(query.Feed, (isAnswered ? null : waiter, query.Watchers, waiter.ArrivedAt));
            }
        }
    }

    private bool TryAnswer(Waiter waiter, bool isDue, int leader)
    {
        if (
            waiter.Completed is { } completed
            && (waiter.From == 0 ? Begin(waiter, isDue, leader) : Read(waiter, isDue, leader)) is { } outcome
        )
        {
            waiter.Completed = null;
            completed(outcome);
        }

        return waiter.Completed is null;
    }

    private Outcome? Begin(Waiter waiter, bool isDue, int leader)
    {
        ChangeQuery query = waiter.Query;
        if (IsForOtherCluster(query) || query.Slots != state.Slots.Owned.Hash)
        {
            return Refusal(RefusalReason.WrongGroup, "The slots of this group have changed. Fetch the cluster layout again.", leader);
        }

        ChangeHistory history = state.SystemRecords.History;
        ReadOnlySpan<byte> prefix = history.Topics.Choose(query.Topic.Span);
        retention.Keep(prefix);
        if (FindEarlierLock(waiter) is { } locked)
        {
            return isDue ? Refusal(RefusalReason.Busy, state.SystemRecords.Locked.MessageOf(locked), leader) : null;
        }

        return history.Topics.Find(prefix) is { } topic
                ? Done(new ChangePage(topic.Prefix, 0, state.Revision + 1, IsLast: true, []), leader)
            : isDue ? Outcome.Failed(context.DiskFull ? OutcomeKind.DiskFull : OutcomeKind.NotLeader, leader)
            : null;
    }

    /// <summary>
    /// A transaction may have returned to its caller although its intents are not applied yet. A watch that begins later must not report
    /// it as a change, and one that is resumed has not caught up without it. So both wait for the locks that existed at their arrival.
    /// </summary>
    private byte[]? FindEarlierLock(Waiter waiter) =>
        state.SystemRecords.Locked.Transactions.Keys.FirstOrDefault(key =>
            IsWatched(key, waiter.Query)
            && state.Slots.Owns(SlotHash.SlotOf(key))
            && state.Records.Read(SystemKeys.Intent(key)).Revision <= waiter.Revision
        );

    private static bool IsWatched(byte[] key, ChangeQuery query) =>
        !SystemKeys.IsSystem(key)
        && query.Ranges.Any(range =>
            range.From.Span.SequenceCompareTo(key) <= 0 && (range.To.IsEmpty || range.To.Span.SequenceCompareTo(key) > 0)
        );

    private Outcome? Read(Waiter waiter, bool isDue, int leader)
    {
        bool lacksTransaction = waiter.Query.WaitMs == 0 && FindEarlierLock(waiter) is not null;
        bool waitsForIt = lacksTransaction && time.GetElapsedTime(waiter.ArrivedAt).TotalMilliseconds < StartWaitMs;
        if (waitsForIt && waiter.AwaitsLocks)
        {
            return null;
        }

        ChangeHistory history = state.SystemRecords.History;
        ChangePage page = IsForOtherCluster(waiter.Query) ? ChangePage.Expired : history.Read(waiter.Query, waiter.From, state.Revision);
        if (page.Oldest > waiter.From)
        {
            return Done(page, leader);
        }

        // The client's next query would meet newer locks, so the last changes wait too.
        if (waitsForIt && page.IsLast)
        {
            waiter.AwaitsLocks = true;
            return null;
        }

        // Records that were examined during the wait may be deleted by now. The query has missed none.
        waiter.From = Math.Max(waiter.From, page.Next);

        // The client needs the new position before its own one is deleted, in case it has to send another query.
        isDue |= history.AddedBytes - waiter.AddedBytes > retention.MaxBytes / 4;
        return isDue || !page.IsLast || page.Changes.Count > 0
            ? Done(page with { Oldest = 0, IsLast = page.IsLast && !IsSwitching && !lacksTransaction }, leader)
            : null;
    }

    private bool IsForOtherCluster(ChangeQuery query) => context.Catalog is { IsBootstrapped: true } own && own.ClusterId != query.Cluster;

    private Outcome Done(ChangePage page, int leader) => new(OutcomeKind.Done, page.Encode(state.Applied.Index), leader);

    private Outcome Refusal(RefusalReason reason, string message, int leader) =>
        new(OutcomeKind.Done, QueryBatch.EncodeRefusal(state.Applied.Index, reason, message), leader);
}
