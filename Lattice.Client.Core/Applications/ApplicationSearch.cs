using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Looks for the keys <c>SERVICE/layout</c> in all records. After each page it skips what else has the last key's beginning.
/// </summary>
internal static class ApplicationSearch
{
    private const int PageSize = 256;

    private static readonly byte[] End = Encoding.ASCII.GetBytes($"/{Folders.Layout}");

    /// <summary>Returns the service ids.</summary>
    public static async IAsyncEnumerable<string> FindAllAsync(
        ILatticeClient client,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        ReadOnlyMemory<byte> from = default;
        do
        {
            // A local read wakes no idle group.
            ScannedRecord[] page = await client
                .ScanAsync(from, to: default, keysOnly: true, consistency: ReadConsistency.Local, cancellation: cancellation)
                .Take(PageSize)
                .ToArrayAsync(cancellation);
            foreach (ScannedRecord found in page)
            {
                if (
                    ServiceOf(found.Key.Span) is { } service
                    && await client.GetAsync(found.Key, cancellation: cancellation) is { } record
                    && ProviderRecords.KindOf(found.Key.Span, record.Value.Span) == RecordKind.Layout
                )
                {
                    yield return service;
                }
            }

            from = page.Length < PageSize ? default : After(page[^1].Key.ToArray());
        } while (!from.IsEmpty);
    }

    private static string? ServiceOf(ReadOnlySpan<byte> key) =>
        key.IndexOf((byte)'/') is > 0 and var slash && key[slash..].SequenceEqual(End)
            ? Uri.UnescapeDataString(Encoding.UTF8.GetString(key[..slash]))
            : null;

    private static ReadOnlyMemory<byte> After(byte[] key)
    {
        int slash = Array.IndexOf(key, (byte)'/');
        if (slash < 0)
        {
            return KeyRange.Key(key).To;
        }

        byte[] layout = [.. key.AsSpan(0, slash), .. End];
        return key.AsSpan().SequenceCompareTo(layout) < 0 ? layout : KeyRange.Prefix(key.AsMemory(0, slash + 1)).To;
    }
}
