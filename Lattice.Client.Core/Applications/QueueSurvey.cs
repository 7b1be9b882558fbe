using System.Buffers.Text;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <param name="Queue">The queue.</param>
/// <param name="Delivered">Number up to which its events are delivered.</param>
/// <param name="Last">Number of its last event.</param>
/// <param name="Base">Is added to its numbers to form sequence tokens.</param>
/// <param name="Behind">The subscribers for which delivered events are kept.</param>
/// <param name="HasSavedEvents">Whether events are on their way to it.</param>
internal sealed record QueueStatus(StreamQueue Queue, long Delivered, long Last, long Base, string[] Behind, bool HasSavedEvents)
{
    public long Length => Math.Max(0, Last - Delivered);

    public bool IsEmpty => Length == 0 && Behind is [] && !HasSavedEvents;
}

/// <summary>Finds the queues of a stream provider that have records, whatever its layout says.</summary>
internal sealed class QueueSurvey(ILatticeClient lattice, string service, string provider)
{
    /// <summary>Saved events are looked for first, so one that is moved to its queue meanwhile is found in one of the two places.</summary>
    /// <param name="first">Number of the first queue that is of interest.</param>
    /// <param name="cancellation">Ends the search.</param>
    public async Task<QueueStatus[]> ReadAsync(int first, CancellationToken cancellation)
    {
        List<int> saved = await FindNumbersAsync(StreamQueue.PrefixOfSavedEvents(service, provider), cancellation).ConfigureAwait(false);
        List<int> queues = await FindNumbersAsync(StreamQueue.PrefixOfQueues(service, provider), cancellation).ConfigureAwait(false);
        IEnumerable<int> wanted = queues.Union(saved).Where(number => number >= first).Order();
        return await Task.WhenAll(wanted.Select(number => ReadAsync(number, saved.Contains(number), cancellation))).ConfigureAwait(false);
    }

    /// <summary>A failed event gets a new number before <c>delivered</c> passes its former one. So that record is read first.</summary>
    private async Task<QueueStatus> ReadAsync(int number, bool hasSavedEvents, CancellationToken cancellation)
    {
        var queue = new StreamQueue(service, provider, number);
        LatticeRecord? delivered = await lattice.GetAsync(queue.Delivered, cancellation: cancellation).ConfigureAwait(false);
        LatticeRecord? last = await lattice.GetAsync(queue.Last, cancellation: cancellation).ConfigureAwait(false);
        LatticeRecord? tokenBase = await lattice.GetAsync(queue.Base, cancellation: cancellation).ConfigureAwait(false);
        string[] behind = await lattice
            .ScanAsync(queue.Cursors, KeyRange.Prefix(queue.Cursors).To, cancellation: cancellation)
            .Where(cursor => StreamQueue.NumberOf(cursor.Record) < StreamQueue.NumberOf(delivered))
            .Select(queue.SubscriberOf)
            .ToArrayAsync(cancellation)
            .ConfigureAwait(false);
        return new QueueStatus(
            queue,
            StreamQueue.NumberOf(delivered),
            StreamQueue.NumberOf(last),
            StreamQueue.NumberOf(tokenBase),
            behind,
            hasSavedEvents
        );
    }

    /// <summary>Returns the numbers with which keys continue after a prefix. Each needs one request.</summary>
    private async Task<List<int>> FindNumbersAsync(byte[] prefix, CancellationToken cancellation)
    {
        List<int> numbers = [];
        var rest = KeyRange.Prefix(prefix);
        while ((await lattice.ScanPageAsync(rest, 1, cancellation: cancellation).ConfigureAwait(false)).Records is [var first])
        {
            KeyRange skipped = KeyRange.Key(first.Key);
            if (
                Utf8Parser.TryParse(first.Key.Span[prefix.Length..], out int number, out int digits)
                && prefix.Length + digits < first.Key.Length
            )
            {
                numbers.Add(number);
                skipped = KeyRange.Prefix(first.Key[..(prefix.Length + digits + 1)]);
            }

            rest = new KeyRange(skipped.To, rest.To);
        }

        return numbers;
    }
}
