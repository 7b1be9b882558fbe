using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Commits;

/// <summary>
/// Counts how often this client's transactions over groups have used each slot lately, to find the keys that must not be locked.
/// Thread-safe.
/// </summary>
internal sealed class SlotUses
{
    // All counts are halved after so many uses. So a slot that random keys hit has a count of about 1.
    private const int UsesPerHalving = SlotHash.Slots / 2;

    // A slot is hot if it is used this many times as often as another one.
    private const int HotFactor = 4;

    private readonly Lock _gate = new();
    private ushort[]? _counts;
    private int _uses;

    /// <summary>
    /// Counts a transaction, and returns the slot whose group is to decide it. That is a hot slot if there is one. Otherwise it is in the
    /// highest group, so that all clients lock keys in the same order.
    /// </summary>
    public int ChooseLast(HashSet<int> slots, Func<int, uint> groupOf)
    {
        lock (_gate)
        {
            ushort[] counts = _counts ??= new ushort[SlotHash.Slots];
            int inOrder = slots.MaxBy(slot => (groupOf(slot), counts[slot]));
            int mostUsed = slots.MaxBy(slot => counts[slot]);
            int last = counts[mostUsed] > (HotFactor * counts[inOrder]) + 1 ? mostUsed : inOrder;
            Count(counts, slots);
            return last;
        }
    }

    private void Count(ushort[] counts, HashSet<int> slots)
    {
        foreach (int slot in slots)
        {
            counts[slot]++;
        }

        _uses += slots.Count;
        if (_uses >= UsesPerHalving)
        {
            _uses = 0;
            foreach (ref ushort count in counts.AsSpan())
            {
                count /= 2;
            }
        }
    }
}
