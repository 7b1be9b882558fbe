using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Client.Core.Watches;

/// <summary>Hands a page of changes to the subscriptions for which it was requested. Needs <see cref="WatchHub.Gate"/>.</summary>
internal static class PageDelivery
{
    /// <param name="page">The page. It begins at or before the positions of all subscriptions.</param>
    /// <param name="index">The subscriptions.</param>
    /// <returns>Whether all subscriptions can take another page.</returns>
    public static bool Deliver(ChangePage page, SubscriptionIndex index)
    {
        for (int i = 0; page.Oldest > 0 && i < index.All.Length; i++)
        {
            if (index.All[i] is { HasEnded: false } subscription && subscription.Position.Revision < page.Oldest)
            {
                subscription.Watch.End(new LatticeWatchExpiredException());
            }
        }

        var found = new List<Subscription>();
        foreach ((ChangePosition position, StoredChange change) in page.Changes)
        {
            if (change.Kind == StoredChangeKind.Moved)
            {
                Follow(change, position, index.All);
                continue;
            }

            found.Clear();
            index.Find(change.Key.Span, found);
            Add(change, position, found);
        }

        bool allStay = true;
        foreach (Subscription subscription in index.All)
        {
            subscription.Position = subscription.Position.Revision < page.Next ? new ChangePosition(page.Next) : subscription.Position;
            allStay &= subscription is { HasEnded: false, Watch.IsFull: false };
        }

        return allStay;
    }

    private static void Add(StoredChange stored, ChangePosition position, List<Subscription> subscriptions)
    {
        Change? change = null;
        int slot = SlotHash.SlotOf(stored.Key.Span);
        foreach (Subscription subscription in subscriptions)
        {
            bool isWanted = stored.Kind != StoredChangeKind.NewExpiry || subscription.Watch.Extras.HasFlag(ChangeExtras.NewExpiries);
            if (isWanted && subscription.Slots.Contains(slot) && TryPass(subscription, position))
            {
                subscription.Watch.Add(subscription, change ??= Convert(stored));
            }
        }
    }

    private static void Follow(StoredChange move, ChangePosition position, Subscription[] subscriptions)
    {
        (SlotSet slots, uint target) = move.ReadMove();
        foreach (Subscription subscription in subscriptions)
        {
            if (TryPass(subscription, position))
            {
                subscription.Watch.Follow(subscription, slots, target, new ChangePosition(move.Revision + 1));
            }
        }
    }

    /// <summary>Advances a subscription past a change. Returns false if it has already seen it.</summary>
    private static bool TryPass(Subscription subscription, ChangePosition position)
    {
        if (subscription.HasEnded || position.IsBefore(subscription.Position))
        {
            return false;
        }

        subscription.Position = position.Next;
        return true;
    }

    // The bytes are copied, so that a change does not keep its whole page in memory.
    private static Change Convert(StoredChange stored) =>
        new((ChangeKind)stored.Kind, stored.Key.ToArray(), stored.Revision)
        {
            Record = stored.Kind switch
            {
                StoredChangeKind.Put => LatticeRecord.Of(stored.Value.ToArray(), stored.Revision, stored.ExpiryMs),
                StoredChangeKind.NewExpiry => LatticeRecord.Of(default, stored.PreviousRevision, stored.ExpiryMs),
                _ => null,
            },
            PreviousRevision = stored.PreviousRevision,
            Previous = stored.Previous is { } before
                ? LatticeRecord.Of(before.Value.ToArray(), stored.PreviousRevision, before.ExpiryMs)
                : null,
        };
}
