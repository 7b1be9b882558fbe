using Lattice.Client;

namespace Lattice.Silo.Records;

/// <summary>A page of a list in JSON.</summary>
/// <param name="Records">The records, as <c>lattice scan --json</c> prints them.</param>
/// <param name="Continuation">Requests the next page; null after the last one.</param>
internal sealed record RecordPageReport(IReadOnlyList<RecordReport> Records, string? Continuation = null)
{
    // A page ends with the record that exceeds this.
    private const int MaxBytes = 1 << 20;

    /// <inheritdoc cref="RangeExtensions.ScanPageAsync(ILatticeClient, KeyRange, int, string, CancellationToken)" path="/exception"/>
    public static async Task<RecordPageReport> ReadAsync(
        LatticeClient client,
        KeyRange range,
        int limit,
        bool keysOnly,
        string? continuation,
        CancellationToken cancellation
    )
    {
        RecordPage page = await RangeExtensions.ReadPageAsync(client, range, limit, MaxBytes, keysOnly, continuation, cancellation);
        return new RecordPageReport([.. page.Records.Select(found => RecordReport.Of(found, hasValue: !keysOnly))], page.Continuation);
    }
}
