using System.Buffers.Text;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Recipes;
using Lattice.Grains.Requests;
using Lattice.Orleans.States;
using Lattice.Protocol.Threading;

namespace Lattice.Orleans.Indexes;

/// <summary>Reads the states that a range of entries names.</summary>
internal sealed class IndexReader<TState>(IndexMonitor monitor)
{
    // The states of this many entries are read concurrently, unless they are large. A caller that shows a page needs no more.
    private const int PageSize = 32;
    private const int PageBytes = 1 << 20;

    private readonly StateIndex _index = monitor.Index;

    /// <summary>Whether the range has the entries of one value. In a unique index, its first key is that of the only one.</summary>
    public bool IsOneValue { get; init; }

    /// <summary>A position has a checksum of the index and its function, and then the end of an entry's key.</summary>
    /// <exception cref="ArgumentException">The position is not of this index.</exception>
    public IAsyncEnumerable<StoredState<TState>> ReadAfterAsync(KeyRange range, string? after, CancellationToken cancellation)
    {
        byte[] prefix = _index.Entries;
        byte[] checksum = Crc32.Hash([.. prefix, .. Encoding.UTF8.GetBytes(_index.Definition.Function)]);
        if (!string.IsNullOrEmpty(after))
        {
            byte[] position = Base64Url.IsValid(after) ? Base64Url.DecodeFromChars(after) : [];
            if (!position.AsSpan().StartsWith(checksum))
            {
                throw new ArgumentException($"The position is not from a result of the index {_index}. Begin with null.", nameof(after));
            }

            // A position may come from a browser. It must not lead out of the range.
            byte[] next = [.. prefix, .. position.AsSpan(checksum.Length), 0];
            range = range.From.Span.SequenceCompareTo(next) < 0 ? new KeyRange(next, range.To) : range;
        }

        return ReadAsync(range, cancellation)
            .Select(found => found.State with { Position = Base64Url.EncodeToString([.. checksum, .. found.Entry.Span[prefix.Length..]]) });
    }

    /// <exception cref="IndexIncompleteException">The index is not complete.</exception>
    public async IAsyncEnumerable<(ReadOnlyMemory<byte> Entry, StoredState<TState> State)> ReadAsync(
        KeyRange range,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        ILatticeClient lattice = await _index.States.ConnectAsync().ConfigureAwait(false);
        IAsyncEnumerable<ScannedRecord> entries;
        if (IsOneValue && _index.Definition.IsUnique)
        {
            // The owner of a unique value proves itself, so only a miss needs an entry that was read after the progress.
            Task<LatticeRecord?> early = lattice.GetAsync(range.From, cancellation: cancellation);
            TaskWaits.Observe(early);
            await monitor.RequireCompleteAsync(cancellation).ConfigureAwait(false);
            await foreach (var owner in ReadOwnersAsync(EntryOfAsync(range.From, early), cancellation).ConfigureAwait(false))
            {
                yield return owner;
                yield break;
            }

            entries = EntryOfAsync(range.From, lattice.GetAsync(range.From, cancellation: cancellation));
        }
        else
        {
            await monitor.RequireCompleteAsync(cancellation).ConfigureAwait(false);
            entries = ILimitedScans.Of(lattice, range, PageSize, keysOnly: false, cancellation);
        }

        await foreach (var owner in ReadOwnersAsync(entries, cancellation).ConfigureAwait(false))
        {
            yield return owner;
        }
    }

    private static async IAsyncEnumerable<ScannedRecord> EntryOfAsync(ReadOnlyMemory<byte> key, Task<LatticeRecord?> reading)
    {
        if (await reading.ConfigureAwait(false) is { } entry)
        {
            yield return new ScannedRecord(key, entry);
        }
    }

    private async IAsyncEnumerable<ScannedRecord[]> PagesOfAsync(IAsyncEnumerable<ScannedRecord> entries)
    {
        List<ScannedRecord> page = [];
        await foreach (ScannedRecord entry in entries.ConfigureAwait(false))
        {
            page.Add(entry);
            if (page.Count == PageSize || page.Count * _index.UsualStateBytes >= PageBytes)
            {
                yield return [.. page];
                page.Clear();
            }
        }

        if (page.Count > 0)
        {
            yield return [.. page];
        }
    }

    private async IAsyncEnumerable<(ReadOnlyMemory<byte> Entry, StoredState<TState> State)> ReadOwnersAsync(
        IAsyncEnumerable<ScannedRecord> entries,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await foreach (ScannedRecord[] page in PagesOfAsync(entries).ConfigureAwait(false))
        {
            ReadState?[] owners = await Task.WhenAll(page.Select(entry => _index.ReadOwnerAsync(entry.Record, cancellation)))
                .ConfigureAwait(false);
            _index.UsualStateBytes = owners.Average(owner => owner?.Bytes?.Length ?? 0);
            foreach ((ScannedRecord entry, ReadState? owner) in page.Zip(owners))
            {
                // The state may have changed or expired since its entry was read.
                if (
                    owner is { } read
                    && await _index.States.ToStoredAsync<TState>(read, cancellation).ConfigureAwait(false) is { } found
                    && _index.StoredEntryOf(read.Id, found.State).AsSpan().SequenceEqual(entry.Key.Span)
                )
                {
                    yield return (entry.Key, found);
                }
            }
        }
    }
}
