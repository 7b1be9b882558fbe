using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Groups;

/// <summary>A scan over all groups, or that of one slot. It reads each in growing pages, and merges the records in key order.</summary>
internal sealed class MergedScan
{
    /// <summary>The first page of a scan whose caller may stop at any record.</summary>
    public const uint FirstRecords = 32;

    private const uint Growth = 8;

    private readonly PriorityQueue<Source, ReadOnlyMemory<byte>> _heads = new(
        Comparer<ReadOnlyMemory<byte>>.Create((a, b) => a.Span.SequenceCompareTo(b.Span))
    );
    private readonly IReadOnlyList<Source> _sources;
    private bool _begun;

    // Advanced only for the next record, so that a locked key does not hold back the records before it.
    private Source? _last;

    public MergedScan(Topology topology, Func<uint, GroupReader> readerOf, ScanPage page, int? slot = null)
    {
        IReadOnlyList<uint> groups = slot is { } only ? [topology.GroupOf(only)] : topology.Groups;
        ScanPage first = page with { Limit = ShareOf(page.Limit, groups.Count) };
        _sources = [.. groups.Select(group => new Source(readerOf(group), topology.SlotsOf(group), first, page.Limit))];
    }

    /// <summary>Returns the next record; null at the end.</summary>
    public async Task<ScannedRecord?> NextAsync(CancellationToken cancellation)
    {
        if (!_begun)
        {
            _begun = true;

            // Otherwise an exception would pass many methods for each group, which under overload costs more than the pages do.
            if (_sources.Any(source => source.IsRejected))
            {
                throw GroupReader.TooManyPages();
            }

            await BeginAsync(cancellation).ConfigureAwait(false);
            foreach (Source source in _sources)
            {
                Offer(source);
            }
        }
        else if (_last is not null)
        {
            await _last.MoveNextAsync(cancellation, cancellation).ConfigureAwait(false);
            Offer(_last);
        }

        return _heads.TryDequeue(out _last, out _) ? _last.Current : null;
    }

    /// <summary>
    /// The records that a short list first takes from each group: its mean share, and three standard deviations. The keys are spread by
    /// their hashes, so a group rarely has to be asked again.
    /// </summary>
    /// <param name="wanted">Length of the list; 0: unknown.</param>
    /// <param name="groups">Number of groups.</param>
    private static uint ShareOf(uint wanted, int groups)
    {
        double mean = (double)wanted / groups;
        return (uint)Math.Min(wanted, Math.Ceiling(mean + (3 * Math.Sqrt(mean))) + 1);
    }

    /// <summary>The scan needs the first pages of all groups. If one is rejected, those that still wait would be read in vain.</summary>
    private async Task BeginAsync(CancellationToken cancellation)
    {
        using var unwanted = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await Task.WhenAll(_sources.Select(ReadFirstAsync)).ConfigureAwait(false);

        async Task ReadFirstAsync(Source source)
        {
            try
            {
                await source.MoveNextAsync(unwanted.Token, cancellation).ConfigureAwait(false);
            }
            catch (LatticeOverloadedException)
            {
                Abandon();
                throw;
            }
        }

        // Not CancelAsync, which would continue on a thread that the simulator does not control.
        void Abandon() => unwanted.Cancel();
    }

    private void Offer(Source source)
    {
        if (source.Current is { } record)
        {
            _heads.Enqueue(source, record.Key);
        }
    }

    /// <summary>The scan of one group.</summary>
    private sealed class Source(GroupReader reader, ulong? slots, ScanPage first, uint whole)
    {
        private ScanPage? _next = first;
        private IReadOnlyList<ScannedRecord> _records = [];
        private int _position = -1;

        public ScannedRecord? Current => _position < _records.Count ? _records[_position] : null;

        public bool IsRejected => _next is { } wanted && reader.Rejects(wanted, slots);

        public async Task MoveNextAsync(CancellationToken unwanted, CancellationToken cancellation)
        {
            _position++;
            while (_position >= _records.Count && _next is { } wanted)
            {
                ScanResult result = await reader.ScanAsync(wanted, slots, unwanted, cancellation).ConfigureAwait(false);
                _records = result.Records;
                _position = 0;
                _next = result.Next.IsEmpty ? null : wanted with { From = result.Next, Limit = After(wanted.Limit) };
            }
        }

        /// <summary>A group that has more than its share may have the whole list. Beyond that, the caller reads on.</summary>
        private uint After(uint limit) => limit < whole ? whole : uint.CreateSaturating((ulong)limit * Growth);
    }
}
