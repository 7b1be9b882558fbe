using Lattice.Client.Core.Gateways;
using Lattice.Client.Core.Groups;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;

namespace Lattice.Client.Core.Watches;

/// <summary>
/// Fetches the changes of one topic of one group for all watches of a client. Subscriptions that are up to date share one long poll. The
/// others catch up with separate queries, so they delay none of the former. Each subscription skips the changes before its position, so
/// pages may overlap and arrive in any order. Guarded by <see cref="WatchHub.Gate"/>.
/// </summary>
internal sealed class ChangeFeed(WatchHub hub, ulong cluster, uint group, byte[] topic, int partition, ClientRuntime runtime)
{
    private readonly ulong _id = runtime.NextId();
    private readonly List<Subscription> _behind = [];
    private readonly List<Subscription> _live = [];
    private bool _isCatchingUp;
    private long _lastProgressMs = runtime.NowMs;

    // The subscriptions of the current long poll.
    private SubscriptionIndex? _polled;

    public void Add(Subscription subscription)
    {
        _behind.Add(subscription);
        if (!_isCatchingUp)
        {
            _isCatchingUp = true;
            runtime.Start(CatchUpAsync);
        }
    }

    /// <summary>Whether a subscription leaves the feed. If its reader is slow, it returns later.</summary>
    private bool Leaves(Subscription subscription)
    {
        if (!subscription.HasEnded && subscription.Partition != partition)
        {
            hub.Join(subscription);
            return true;
        }

        if (subscription is { HasEnded: false, Watch.IsFull: true })
        {
            subscription.Watch.Pause(subscription);
            return true;
        }

        return subscription.HasEnded;
    }

    private async Task CatchUpAsync()
    {
        while (TakeBehind() is ({ } index, ulong from))
        {
            ChangePage? page = await QueryAsync(index, from, TimeSpan.Zero, ReadConsistency.Linearizable).ConfigureAwait(false);
            using (hub.Enter())
            {
                if (page is not null)
                {
                    PageDelivery.Deliver(page, index);
                }

                if (page is { IsLast: true })
                {
                    GoLive(index.All);
                }
                else
                {
                    // The most advanced ones are next, so that one that is far behind cannot keep them waiting.
                    _behind.AddRange(index.All.OrderByDescending(subscription => subscription.Position.Revision));
                }
            }
        }
    }

    /// <summary>Takes the subscription that has waited longest, and all that its next page may serve.</summary>
    private (SubscriptionIndex? Index, ulong From) TakeBehind()
    {
        lock (hub.Gate)
        {
            _behind.RemoveAll(Leaves);
            if (_behind.Count == 0)
            {
                _isCatchingUp = false;
                CloseIfUnused();
                return default;
            }

            ulong from = _behind[0].Position.Revision;
            Subscription[] taken = [.. _behind.Where(s => s.Position.Revision >= from).Order(SubscriptionIndex.ByStart)];
            _behind.RemoveAll(s => s.Position.Revision >= from);
            return (new SubscriptionIndex(taken), from);
        }
    }

    private void GoLive(Subscription[] subscriptions)
    {
        foreach (Subscription subscription in subscriptions.Where(s => !s.HasEnded))
        {
            int place = _live.BinarySearch(subscription, SubscriptionIndex.ByStart);
            _live.Insert(place < 0 ? ~place : place, subscription);
            subscription.Watch.ReportProgress(subscription);
        }

        Restart(ReadConsistency.Local);
    }

    /// <summary>Begins a long poll for the current subscriptions. The replica then ends the former one.</summary>
    private void Restart(ReadConsistency consistency)
    {
        _live.RemoveAll(Leaves);
        if (_live.Count == 0)
        {
            _polled = null;
            CloseIfUnused();
            return;
        }

        SubscriptionIndex index = _polled = new SubscriptionIndex([.. _live]);
        ulong from = _live.Min(subscription => subscription.Position.Revision);
        runtime.Start(() => PollAsync(index, from, consistency));
    }

    private async Task PollAsync(SubscriptionIndex index, ulong from, ReadConsistency consistency)
    {
        while (true)
        {
            ChangePage? page = await QueryAsync(index, from, GroupRouter.LongPoll, consistency).ConfigureAwait(false);
            using (hub.Enter())
            {
                bool allStay = page is not null && PageDelivery.Deliver(page, index);
                if (page is { IsLast: true } && runtime.NowMs - _lastProgressMs >= 0.9 * GroupRouter.LongPoll.TotalMilliseconds)
                {
                    _lastProgressMs = runtime.NowMs;
                    _live.FindAll(s => !s.HasEnded).ForEach(s => s.Watch.ReportProgress(s));
                }

                if (index != _polled)
                {
                    return;
                }

                // A replica without new changes may be cut off. A linearizable query then fails, and goes to another node.
                bool hasNews = page is not null && (page.Changes.Count > 0 || (!page.IsLast && page.Next > from));
                consistency = hasNews ? ReadConsistency.Local : ReadConsistency.Linearizable;
                if (!allStay)
                {
                    Restart(consistency);
                    return;
                }

                from = Math.Max(from, page!.Next);
            }
        }
    }

    /// <summary>Returns null if the query failed. Unless another attempt may succeed, that ends the watches.</summary>
    private async Task<ChangePage?> QueryAsync(SubscriptionIndex index, ulong from, TimeSpan wait, ReadConsistency consistency)
    {
        var query = new ChangeQuery(topic, from)
        {
            WaitMs = (ushort)wait.TotalMilliseconds,
            Cluster = cluster,
            Feed = _id,
            Watchers = (uint)index.All.Length,
            Extras = index.Extras,
            Ranges = index.Ranges,
        };
        try
        {
            return await hub.QueryAsync(group, query, consistency, CancellationToken.None).ConfigureAwait(false);
        }
        catch (LatticeException e) when (e is LatticeUnavailableException or LatticeTimeoutException or LatticeOverloadedException)
        {
            return null;
        }
        catch (LatticeAccessException e) when (e.Refusal == AccessRefusal.OutsideGrant && index.All.Length > 1)
        {
            using (hub.Enter())
            {
                hub.Separate(index.All);
            }

            return null;
        }
        catch (Exception e)
        {
            Exception failure = e is QueryRefusedException or WireFormatException ? new LatticeException(e.Message, e) : e;
            using (hub.Enter())
            {
                Array.ForEach(index.All, subscription => subscription.Watch.End(failure));
            }

            return null;
        }
    }

    private void CloseIfUnused()
    {
        if (!_isCatchingUp && _polled is null)
        {
            hub.Close(cluster, group, topic, partition);
        }
    }
}
