using Lattice.Protocol.Changes;

namespace Lattice.Client.Core.Watches;

/// <summary>Finds the subscriptions of a key: an interval tree in an array. Immutable.</summary>
internal sealed class SubscriptionIndex
{
    // For the middle of each subtree, the highest end of its ranges.
    private readonly ReadOnlyMemory<byte>[] _ends;

    /// <param name="all">At least one subscription, in the order of <see cref="ByStart"/>.</param>
    public SubscriptionIndex(Subscription[] all)
    {
        All = all;
        _ends = new ReadOnlyMemory<byte>[all.Length];
        Build(0, all.Length);
        Ranges = Cover();
        Extras = all.Aggregate(ChangeExtras.None, (extras, subscription) => extras | subscription.Watch.Extras);
    }

    public static Comparer<Subscription> ByStart { get; } =
        Comparer<Subscription>.Create((a, b) => a.Range.From.Span.SequenceCompareTo(b.Range.From.Span));

    public Subscription[] All { get; }

    /// <summary>Few ordered, disjoint ranges that contain those of all subscriptions.</summary>
    public List<(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To)> Ranges { get; }

    /// <summary>All that any of the subscriptions needs.</summary>
    public ChangeExtras Extras { get; }

    public void Find(ReadOnlySpan<byte> key, List<Subscription> found) => Find(key, 0, All.Length, found);

    private static bool IsBefore(ReadOnlySpan<byte> key, ReadOnlyMemory<byte> end) => end.IsEmpty || key.SequenceCompareTo(end.Span) < 0;

    private static ReadOnlyMemory<byte> Higher(ReadOnlyMemory<byte> a, ReadOnlyMemory<byte> b) => !a.IsEmpty && IsBefore(a.Span, b) ? b : a;

    private void Find(ReadOnlySpan<byte> key, int low, int high, List<Subscription> found)
    {
        int middle = (low + high) / 2;
        if (low == high || !IsBefore(key, _ends[middle]))
        {
            return;
        }

        Find(key, low, middle, found);
        if (key.SequenceCompareTo(All[middle].Range.From.Span) >= 0)
        {
            if (IsBefore(key, All[middle].Range.To))
            {
                found.Add(All[middle]);
            }

            Find(key, middle + 1, high, found);
        }
    }

    private ReadOnlyMemory<byte> Build(int low, int high)
    {
        int middle = (low + high) / 2;
        ReadOnlyMemory<byte> end = All[middle].Range.To;
        end = low < middle ? Higher(end, Build(low, middle)) : end;
        return _ends[middle] = middle + 1 < high ? Higher(end, Build(middle + 1, high)) : end;
    }

    private List<(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To)> Cover()
    {
        var ranges = new List<(ReadOnlyMemory<byte> From, ReadOnlyMemory<byte> To)>();
        int perRange = (All.Length + ChangeQuery.MaxRanges - 1) / ChangeQuery.MaxRanges;
        for (int i = 0; i < All.Length; i++)
        {
            KeyRange range = All[i].Range;
            if (i % perRange != 0 || (i > 0 && IsBefore(range.From.Span, ranges[^1].To)))
            {
                ranges[^1] = (ranges[^1].From, Higher(ranges[^1].To, range.To));
            }
            else
            {
                ranges.Add((range.From, range.To));
            }
        }

        return ranges;
    }
}
