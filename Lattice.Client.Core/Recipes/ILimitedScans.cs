using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Recipes;

/// <summary>A client that fetches fewer records for a caller who knows how many it will read.</summary>
internal interface ILimitedScans
{
    /// <summary>A linearizable scan in growing pages. The first has at most <paramref name="wanted"/> records; 0: it is full.</summary>
    IAsyncEnumerable<ScannedRecord> ScanAsync(KeyRange range, uint wanted, bool keysOnly, CancellationToken cancellation);

    /// <summary>A linearizable scan of keys. Of each page, it has at least those with the lowest and the highest revisions.</summary>
    IAsyncEnumerable<ScannedRecord> ScanEndsAsync(KeyRange range, CancellationToken cancellation);

    static IAsyncEnumerable<ScannedRecord> EndsOf(ILatticeClient client, KeyRange range, CancellationToken cancellation) =>
        (client as ILimitedScans)?.ScanEndsAsync(range, cancellation)
        ?? client.ScanAsync(range.From, range.To, keysOnly: true, cancellation: cancellation);

    static IAsyncEnumerable<ScannedRecord> Of(
        ILatticeClient client,
        KeyRange range,
        uint wanted,
        bool keysOnly,
        CancellationToken cancellation
    ) =>
        (client as ILimitedScans)?.ScanAsync(range, wanted, keysOnly, cancellation)
        ?? client.ScanAsync(range.From, range.To, keysOnly, cancellation: cancellation);
}
