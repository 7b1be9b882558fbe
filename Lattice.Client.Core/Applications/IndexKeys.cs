using System.Runtime.CompilerServices;
using System.Text;

namespace Lattice.Client.Core.Applications;

/// <summary>The keys of an index: <c>SERVICE/indexes/STORAGE/TYPE/NAME/…</c>, or <c>SERVICE/unique-indexes/…</c>.</summary>
/// <param name="prefix">Beginning of all of them.</param>
internal sealed class IndexKeys(byte[] prefix)
{
    private const int NamesInPrefix = 5;

    public byte[] Prefix => prefix;

    /// <summary>The <see cref="IndexLayout.Id"/>.</summary>
    public string Id { get; } = Encoding.UTF8.GetString(prefix).Split('/', 2)[1];

    /// <summary>Prefix of the entries. Those from before a change of the index may have another form than the present ones.</summary>
    public byte[] Entries { get; } = [.. prefix, .. "entries/"u8];

    /// <summary>Key of the <see cref="IndexProgress"/>.</summary>
    public byte[] Progress { get; } = [.. prefix, .. "progress"u8];

    /// <summary>Prefix of the records <c>CLUSTER/SILO</c>, which tell the silos that have had the index.</summary>
    public byte[] Silos { get; } = [.. prefix, .. "silos/"u8];

    public static IndexKeys Of(string service, string id) => new([.. RecordKey.Prefix(service), .. Encoding.UTF8.GetBytes(id)]);

    /// <summary>Finds the indexes that have records, with one request for each.</summary>
    /// <param name="lattice">The client.</param>
    /// <param name="service">Service id of the application.</param>
    /// <param name="storage">Name of a storage; null: all.</param>
    /// <param name="cancellation">Ends the search.</param>
    public static async IAsyncEnumerable<IndexKeys> FindAsync(
        ILatticeClient lattice,
        string service,
        string? storage,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        foreach (string folder in (string[])[Folders.Indexes, Folders.UniqueIndexes])
        {
            KeyRange rest = KeyRange.Prefix(
                storage is null ? RecordKey.Prefix(service, folder) : RecordKey.Prefix(service, folder, storage)
            );
            while ((await lattice.ScanPageAsync(rest, 1, cancellation: cancellation).ConfigureAwait(false)).Records is [var first])
            {
                // Other programs may use such a folder for keys of their own.
                IndexKeys? found = Of(first.Key.Span);
                rest = new KeyRange(found is null ? KeyRange.Key(first.Key).To : KeyRange.Prefix(found.Prefix).To, rest.To);
                if (found is not null)
                {
                    yield return found;
                }
            }
        }
    }

    public override string ToString() => Encoding.UTF8.GetString(prefix);

    private static IndexKeys? Of(ReadOnlySpan<byte> key)
    {
        string rest = Encoding.Latin1.GetString(key).Split('/', NamesInPrefix + 1).ElementAtOrDefault(NamesInPrefix) ?? "";
        return rest.Split('/') is ["progress"] or ["entries", ['{' or '=', ..], ..] or ["silos", _, _]
            ? new(key[..^rest.Length].ToArray())
            : null;
    }
}
