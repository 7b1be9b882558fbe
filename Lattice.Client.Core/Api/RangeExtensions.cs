using System.Buffers.Text;
using Lattice.Client.Core.Recipes;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client;

/// <summary>A page of records, in the order of their keys.</summary>
/// <param name="Records">The records.</param>
/// <param name="Continuation">Requests the next page; null after the last one. Safe in URLs. It reveals the last key.</param>
public sealed record RecordPage(IReadOnlyList<ScannedRecord> Records, string? Continuation);

/// <summary>Reads and deletes ranges of keys. The methods fail with a <see cref="LatticeException"/>.</summary>
public static class RangeExtensions
{
    /// <summary>Reads the records of a range from one replica of each group, which may be stale.</summary>
    public static IAsyncEnumerable<ScannedRecord> ScanLocalAsync(
        this ILatticeClient client,
        KeyRange range,
        CancellationToken cancellation = default
    ) => client.ScanAsync(range.From, range.To, keysOnly: false, ReadConsistency.Local, cancellation);

    /// <summary>Reads a page of records. The cluster keeps no state between pages, so a continuation never expires.</summary>
    /// <exception cref="ArgumentException">The limit is not positive, or the continuation is not one of these keys.</exception>
    public static Task<RecordPage> ScanPageAsync(
        this ILatticeClient client,
        KeyRange range,
        int limit,
        string? continuation = null,
        CancellationToken cancellation = default
    ) => ReadPageAsync(client, range, limit, maxBytes: long.MaxValue, keysOnly: false, continuation, cancellation);

    /// <summary>Reads a page that also ends with the record that exceeds a size.</summary>
    internal static async Task<RecordPage> ReadPageAsync(
        ILatticeClient client,
        KeyRange range,
        int limit,
        long maxBytes,
        bool keysOnly,
        string? continuation,
        CancellationToken cancellation
    )
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ReadOnlyMemory<byte> from = range.From;
        if (!string.IsNullOrEmpty(continuation))
        {
            // A continuation may come from a browser. It must not lead out of the range.
            from =
                Base64Url.IsValid(continuation) && Base64Url.DecodeFromChars(continuation) is var last && range.Contains(last)
                    ? KeyRange.Key(last).To
                    : throw new ArgumentException("The continuation is not from a page of these keys.", nameof(continuation));
        }

        var records = new List<ScannedRecord>();
        long bytes = 0;

        // One more record tells whether this page is the last.
        IAsyncEnumerable<ScannedRecord> scan = ILimitedScans.Of(
            client,
            new KeyRange(from, range.To),
            (uint)limit + 1,
            keysOnly,
            cancellation
        );
        await foreach (ScannedRecord record in scan.ConfigureAwait(false))
        {
            if (records.Count == limit || bytes > maxBytes)
            {
                return new RecordPage(records, Base64Url.EncodeToString(records[^1].Key.Span));
            }

            records.Add(record);
            bytes += record.Key.Length + record.Record.Value.Length;
        }

        return new RecordPage(records, null);
    }

    /// <inheritdoc cref="ScanPageAsync(ILatticeClient, KeyRange, int, string, CancellationToken)"/>
    public static Task<RecordPage> ScanPageAsync(
        this ILatticeClient client,
        string prefix,
        int limit,
        string? continuation = null,
        CancellationToken cancellation = default
    ) => client.ScanPageAsync(KeyRange.Prefix(prefix), limit, continuation, cancellation);

    /// <summary>Deletes the records of a range, and returns their number.</summary>
    /// <remarks>Not atomic: records that are written meanwhile may stay. After any exception some may be deleted; call it again.</remarks>
    public static async Task<long> DeleteRangeAsync(this ILatticeClient client, KeyRange range, CancellationToken cancellation = default)
    {
        long deleted = 0;
        IAsyncEnumerable<ScannedRecord> records = client.ScanAsync(range.From, range.To, keysOnly: true, cancellation: cancellation);
        await foreach (ScannedRecord[] part in records.Chunk(RecordExtensions.Window).WithCancellation(cancellation).ConfigureAwait(false))
        {
            bool[] results = await Task.WhenAll(part.Select(found => client.DeleteAsync(found.Key, cancellation))).ConfigureAwait(false);
            deleted += results.Count(existed => existed);
        }

        return deleted;
    }

    /// <inheritdoc cref="DeleteRangeAsync"/>
    /// <exception cref="ArgumentException">The prefix is empty. <see cref="DeleteRangeAsync"/> can delete all records.</exception>
    public static Task<long> DeletePrefixAsync(this ILatticeClient client, string prefix, CancellationToken cancellation = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        return client.DeleteRangeAsync(KeyRange.Prefix(prefix), cancellation);
    }
}
