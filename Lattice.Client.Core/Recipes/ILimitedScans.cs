using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Recipes;

/// <summary>A client that fetches fewer records for a caller who knows how many it will read.</summary>
internal interface ILimitedScans
{
    /// <summary>A linearizable scan whose pages have at most <paramref name="wanted"/> records.</summary>
    IAsyncEnumerable<ScannedRecord> ScanAsync(KeyRange range, uint wanted, bool keysOnly, CancellationToken cancellation);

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
