using System.Collections.Immutable;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Watches;

/// <summary>
/// One running watch: its subscriptions, and the changes that its reader has not taken yet. A slot belongs to one subscription at a time,
/// so the changes of a key stay in order. Guarded by <see cref="WatchHub.Gate"/>.
/// </summary>
internal sealed class Watch(WatchHub hub, KeyRange range, WatchOptions options, ulong cluster, WatchBacklog? backlog) : IThreadPoolWorkItem
{
    // With more unread changes, the subscriptions pause. The groups keep the further ones.
    private const int MaxUnreadBytes = 1 << 20;

    private readonly int? _slot = range.Slot;
    private readonly List<Subscription> _subscriptions = [];
    private readonly List<Subscription> _paused = [];
    private ImmutableList<WatchCursor?> _cursors = [];
    private List<Change> _unread = [];
    private long _unreadBytes;
    private TaskCompletionSource? _reader;
    private TaskCompletionSource? _woken;
    private Exception? _failure;

    // Subscriptions that have never caught up.
    private int _behind;

    public ulong Cluster => cluster;

    public KeyRange Range => range;

    public ChangeExtras Extras { get; } =
        (options.HasFlag(WatchOptions.IncludePrevious) ? ChangeExtras.Previous : ChangeExtras.None)
        | (options.HasFlag(ExpiryChanges.Option) ? ChangeExtras.NewExpiries : ChangeExtras.None);

    public bool IsFull => _unreadBytes >= MaxUnreadBytes;

    public void Subscribe(WatchCursor cursor)
    {
        if (Needs(cursor.Slots))
        {
            var subscription = new Subscription(this, _cursors.Count, cursor);
            _cursors = _cursors.Add(cursor);
            _subscriptions.Add(subscription);
            _behind++;
            hub.Join(subscription);
        }
    }

    /// <summary>Queues a change, which the subscription has just passed.</summary>
    public void Add(Subscription subscription, Change change)
    {
        UpdateToken(subscription);
        LatticeRecord? previous = options.HasFlag(WatchOptions.IncludePrevious) ? change.Previous : null;
        Change own = change with { Previous = previous, Token = new WatchToken(cluster, _cursors) };
        _unread.Add(own);
        _unreadBytes += WatchBacklog.SizeOf(own);
        backlog?.Add(own);
        Wake();
    }

    /// <summary>Follows the slots of a subscription that have moved to another group.</summary>
    public void Follow(Subscription subscription, SlotSet moved, uint target, ChangePosition position)
    {
        Subscribe(subscription.Cursor with { Group = target, Slots = subscription.Slots.Intersect(moved), Position = position });
        subscription.Slots = subscription.Slots.Except(moved);
        if (!Needs(subscription.Slots))
        {
            subscription.HasEnded = true;
            _subscriptions.Remove(subscription);
            _behind -= subscription.HasCaughtUp ? 0 : 1;
        }

        UpdateToken(subscription);
    }

    /// <summary>Called when a subscription is at the end of its group's history.</summary>
    public void ReportProgress(Subscription subscription)
    {
        // One subscription sets the pace, so that the rate does not grow with the number of groups.
        bool isDue = !subscription.HasCaughtUp || subscription == _subscriptions[0];
        _behind -= subscription.HasCaughtUp ? 0 : 1;
        subscription.HasCaughtUp = true;
        if (isDue && _behind == 0 && options.HasFlag(WatchOptions.ReportProgress))
        {
            Add(subscription, new Change(ChangeKind.Progress, default, 0));
        }
        else if (_subscriptions.Count > 1)
        {
            UpdateToken(subscription);
        }
    }

    /// <summary>Keeps a subscription until the reader has taken the changes.</summary>
    public void Pause(Subscription subscription) => _paused.Add(subscription);

    /// <summary>Ends the subscriptions. The reader gets the exception after the unread changes.</summary>
    public void End(Exception? failure)
    {
        _failure ??= failure;
        _subscriptions.ForEach(subscription => subscription.HasEnded = true);
        _paused.Clear();
        Wake();
    }

    /// <summary>Waits for changes, and returns all unread ones. Called without the lock.</summary>
    /// <param name="spare">An empty list, which the watch fills next.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async ValueTask<List<Change>> ReadAsync(List<Change> spare, CancellationToken cancellation)
    {
        while (true)
        {
            Task arrival;
            lock (hub.Gate)
            {
                if (_unread.Count > 0)
                {
                    (spare, _unread, _unreadBytes) = (_unread, spare, 0);
                    _paused.ForEach(hub.Join);
                    _paused.Clear();
                    return spare;
                }

                arrival = _failure is null ? (_reader = new TaskCompletionSource()).Task : Task.FromException(_failure);
            }

            cancellation.ThrowIfCancellationRequested();
            await arrival.ConfigureAwait(false);
        }
    }

    void IThreadPoolWorkItem.Execute() => _woken!.SetResult();

    private bool Needs(SlotSet slots) => _slot is { } slot ? slots.Contains(slot) : !slots.IsEmpty;

    private void UpdateToken(Subscription subscription) =>
        _cursors = _cursors.SetItem(subscription.Number, subscription.HasEnded ? null : subscription.Cursor);

    private void Wake()
    {
        if (_reader is not null)
        {
            (_woken, _reader) = (_reader, null);
            hub.WakeLater(this);
        }
    }
}
