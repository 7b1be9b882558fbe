using System.Globalization;
using Lattice.Client;
using Lattice.Client.Core.Applications;

namespace Lattice.Orleans.Streams;

/// <summary>Skips deleted events. Millions of them may follow an event that was restored, or kept for an absent subscriber.</summary>
internal sealed class QueueGaps(StreamQueue queue)
{
    // The keys are not in the order of their numbers, so one scan lists all that follow.
    private Queue<long> _listed = [];

    /// <summary>Returns the number of the next stored event, or the last number if there is none before that.</summary>
    public async ValueTask<long> FindEndAsync(ILatticeClient lattice, long after, long last, CancellationToken cancellation)
    {
        while (_listed.TryPeek(out long passed) && passed <= after)
        {
            _listed.Dequeue();
        }

        if (_listed.Count == 0)
        {
            List<long> numbers = await lattice
                .ScanAsync(queue.Events, KeyRange.Prefix(queue.Events).To, keysOnly: true, cancellation: cancellation)
                .Select(found => long.Parse(found.Key.Span[queue.Events.Length..], NumberStyles.None, CultureInfo.InvariantCulture))
                .Where(number => number > after && number < last)
                .ToListAsync(cancellation)
                .ConfigureAwait(false);
            _listed = new Queue<long>(numbers.Append(last).Order());
        }

        return Math.Min(_listed.Peek(), last);
    }

    /// <summary>A restore may have brought events back.</summary>
    public void Forget() => _listed.Clear();
}
