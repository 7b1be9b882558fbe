using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Protocol;

namespace Lattice.Archive.Timelines;

/// <summary>The objects of one unbroken history: numbered segments, and snapshots from which they can be replayed.</summary>
/// <param name="keys">Called for each object, so that a changed key file takes effect.</param>
internal sealed class Timeline(ObjectStore store, Func<ArchiveKeys> keys, int number, TimelineHeader header)
{
    private const int SegmentsInFolder = 1000;

    public int Number => number;

    public TimelineHeader Header => header;

    /// <summary>Whether its cluster has left it for another timeline.</summary>
    public bool IsReplaced { get; init; }

    private string Log => $"{number:D6}/log";

    private string Snapshots => $"{number:D6}/snapshots";

    private string Parts => $"{number:D6}/parts";

    /// <summary>Returns false if another node has written this segment.</summary>
    public Task<bool> AppendAsync(Segment segment)
    {
        var encoded = new WireWriter(4096 + segment.Entries.Sum(entry => ArchivedEntry.Overhead + entry.Data.Length));
        segment.WriteTo(encoded);
        return CreateAsync(NameOf(segment.Number), encoded.Written, compress: true);
    }

    public Task<Segment> ReadAsync(long segment) => ReadAsync(NameOf(segment), bytes => Segment.Decode(segment, bytes));

    /// <summary>Returns the number of the last segment; null if there is none.</summary>
    public async Task<long?> FindLastAsync()
    {
        foreach (long folder in Enumerable.Reverse(await store.NumbersAsync(Log)))
        {
            if (await store.NumbersAsync($"{Log}/{folder:D7}") is [.., long last])
            {
                return (folder * SegmentsInFolder) + last;
            }
        }

        return null;
    }

    /// <summary>Returns the newest moment in its segments; null if there are none.</summary>
    /// <exception cref="ArchiveException">The last segment cannot be read.</exception>
    public async Task<ulong?> FindEndAsync() => await FindLastAsync() is { } last ? (await ReadAsync(last)).CompleteMs : null;

    /// <summary>Returns the complete snapshots, the oldest first.</summary>
    public async Task<SnapshotName[]> ListSnapshotsAsync() =>
        [
            .. (await store.ListAsync(Snapshots))
                .Select(name => name.Split('-').Select(ObjectStore.NumberOf).ToArray())
                .Where(numbers => numbers is [not null, not null])
                .Select(numbers => new SnapshotName((ulong)numbers[0]!, (long)numbers[1]!))
                .OrderBy(snapshot => snapshot.TakenMs),
        ];

    // The blocks of a snapshot are compressed already.
    public Task<bool> AddPartAsync(SnapshotName snapshot, int part, ReadOnlySpan<byte> bytes) =>
        CreateAsync(NameOf(snapshot.TakenMs, part), bytes, compress: false);

    public Task<ReadOnlyMemory<byte>> ReadPartAsync(SnapshotName snapshot, int part) =>
        ReadAsync(NameOf(snapshot.TakenMs, part), static bytes => bytes);

    public Task<bool> CompleteAsync(SnapshotName snapshot, SnapshotManifest manifest) =>
        CreateAsync(NameOf(snapshot), JsonSerializer.SerializeToUtf8Bytes(manifest, ArchiveJson.Default.SnapshotManifest), compress: false);

    public Task<SnapshotManifest> ReadAsync(SnapshotName snapshot) =>
        ReadAsync(NameOf(snapshot), static bytes => JsonSerializer.Deserialize(bytes.Span, ArchiveJson.Default.SnapshotManifest)!);

    /// <summary>Deletes the older snapshots, then the segments that only they need, and the parts of interrupted snapshots.</summary>
    /// <param name="oldest">The oldest snapshot to keep; null: nothing is kept.</param>
    public async Task TrimAsync(SnapshotName? oldest, ulong nowMs)
    {
        foreach (SnapshotName snapshot in (await ListSnapshotsAsync()).Where(snapshot => !(snapshot.TakenMs >= oldest?.TakenMs)))
        {
            await store.DeleteAsync(NameOf(snapshot));
        }

        await DeleteUnusedPartsAsync(nowMs);
        long first = oldest?.FirstSegment ?? long.MaxValue;
        foreach (long folder in (await store.NumbersAsync(Log)).Where(folder => folder * SegmentsInFolder < first))
        {
            long[] segments = Array.ConvertAll(await store.NumbersAsync($"{Log}/{folder:D7}"), n => (folder * SegmentsInFolder) + n);
            await DeleteAllAsync(segments.Where(segment => segment < first).Select(NameOf));
        }
    }

    /// <summary>Spares those of the last minute, which a former writer may still complete. The caller uploads none meanwhile.</summary>
    public async Task DeleteUnusedPartsAsync(ulong nowMs)
    {
        ulong recentMs = Moment.Before(nowMs, TimeSpan.FromMinutes(1));
        long[] folders = Array.FindAll(await store.NumbersAsync(Parts), takenMs => (ulong)takenMs < recentMs);
        foreach (long takenMs in folders.Except((await ListSnapshotsAsync()).Select(snapshot => (long)snapshot.TakenMs)))
        {
            await DeleteAllAsync((await store.NumbersAsync($"{Parts}/{takenMs:D15}")).Select(part => NameOf((ulong)takenMs, part)));
        }
    }

    private async Task DeleteAllAsync(IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            await store.DeleteAsync(name);
        }
    }

    private string NameOf(long segment) => $"{Log}/{segment / SegmentsInFolder:D7}/{segment % SegmentsInFolder:D3}";

    private string NameOf(SnapshotName snapshot) => $"{Snapshots}/{snapshot.TakenMs:D15}-{snapshot.FirstSegment:D10}";

    private string NameOf(ulong takenMs, long part) => $"{Parts}/{takenMs:D15}/{part:D7}";

    private string PlaceOf(string name) => $"{header.Id:x16}/{name}";

    private Task<bool> CreateAsync(string name, ReadOnlySpan<byte> content, bool compress) =>
        store.CreateAsync(name, Envelope.Seal(content, PlaceOf(name), header.IsEncrypted ? keys().Current! : null, compress));

    private Task<T> ReadAsync<T>(string name, Func<ReadOnlyMemory<byte>, T> decode) =>
        store.ReadAsync(name, bytes => decode(Envelope.Open(bytes, PlaceOf(name), header.IsEncrypted ? keys() : null)));
}
