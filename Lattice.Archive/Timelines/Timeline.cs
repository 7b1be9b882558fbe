using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Core.Replay;
using Lattice.Protocol;

namespace Lattice.Archive.Timelines;

/// <summary>The objects of one unbroken history: numbered segments, and snapshots from which they can be replayed.</summary>
/// <param name="keys">Called for each object, so that a changed key file takes effect.</param>
public sealed class Timeline(ObjectStore store, Func<ArchiveKeys> keys, int number, TimelineHeader header)
{
    private const int SegmentsInFolder = 1000;

    private const int KeptNotes = 10;

    // For this long, a former writer may still complete its snapshot.
    private static readonly TimeSpan LongestCompletion = TimeSpan.FromMinutes(1);

    private readonly TimelineHeaders _headers = new(store);

    public int Number => number;

    public TimelineHeader Header => header;

    /// <summary>The key of new objects; 0 if they are not encrypted.</summary>
    public ulong KeyId => CurrentKey() is { } key ? ArchiveKeys.IdOf(key) : 0;

    private string Log => $"{number:D6}/log";

    private string Snapshots => $"{number:D6}/snapshots";

    private string Parts => $"{number:D6}/parts";

    /// <summary>They are encrypted like segments, so only a holder of the key can pause the cluster.</summary>
    public PromotionNotes OpenNotes() =>
        new(store, $"{number:D6}/promotion", (name, content) => Seal(name, content, compress: false), Open);

    /// <summary>Returns this timeline with the key of its last segment for new objects. A standby gets a new key first.</summary>
    public async Task<Timeline> WithKeyOfWriterAsync()
    {
        if (!header.IsEncrypted || await FindLastAsync() is not { } last)
        {
            return this;
        }

        ulong id = Envelope.KeyIdOf(await store.FindAsync(NameOf(last)));
        return new Timeline(store, () => keys().Preferring(id), number, header);
    }

    /// <summary>Returns this timeline with the keys that it has now, whatever happens to the key file.</summary>
    public Timeline WithPresentKeys()
    {
        ArchiveKeys present = keys();
        return new Timeline(store, () => present, number, header);
    }

    /// <inheritdoc cref="TimelineHeaders.RenewAsync"/>
    public Task RenewHeaderAsync() => _headers.RenewAsync(number, header);

    /// <summary>Returns false if another node has written this segment.</summary>
    /// <param name="failed">Gets each failure of the upload, which is then repeated. Null: there is one attempt.</param>
    public Task<bool> AppendAsync(Segment segment, Action<IOException>? failed = null)
    {
        var encoded = new WireWriter(4096 + segment.Entries.Sum(entry => ArchivedEntry.Overhead + entry.Data.Length));
        segment.WriteTo(encoded);
        string name = NameOf(segment.Number);
        ArraySegment<byte> content = Seal(name, encoded.Written, compress: true);
        return failed is null ? store.CreateAsync(name, content) : store.UploadAsync(name, content, failed);
    }

    public Task<Segment> ReadAsync(long segment) => ReadAsync(NameOf(segment), bytes => Segment.Decode(segment, bytes));

    /// <summary>Returns null if there is no such segment.</summary>
    public Task<Segment?> FindAsync(long segment) =>
        store.FindAsync(NameOf(segment), bytes => Segment.Decode(segment, Open(NameOf(segment), bytes)));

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

    /// <summary>Whether a standby has written the last segment. False if that cannot be read.</summary>
    public async Task<bool> IsClosedAsync()
    {
        try
        {
            return await FindLastAsync() is { } last && (await ReadAsync(last)).Marks.HasFlag(SegmentMarks.Closed);
        }
        catch (ArchiveException)
        {
            return false;
        }
    }

    /// <summary>Returns the segments from a number on, in order. Between two runs, a segment is missing.</summary>
    internal async Task<List<SegmentRun>> ListSegmentsAsync(long first)
    {
        var runs = new List<SegmentRun>();
        foreach (long folder in (await store.NumbersAsync(Log)).Where(folder => folder >= first / SegmentsInFolder))
        {
            foreach (long segment in (await SegmentsInAsync(folder)).Where(segment => segment >= first))
            {
                if (runs is [.., var last] && last.Last == segment - 1)
                {
                    runs[^1] = last with { Last = segment };
                }
                else
                {
                    runs.Add(new SegmentRun(segment, segment));
                }
            }
        }

        return runs;
    }

    /// <summary>Returns the segments from a number on that have lost their content, in order.</summary>
    public async Task<List<long>> ListEmptySegmentsAsync(long first)
    {
        var empty = new List<long>();
        foreach (long folder in (await store.NumbersAsync(Log)).Where(folder => folder >= first / SegmentsInFolder))
        {
            empty.AddRange(SegmentsOf(folder, await store.EmptyNumbersAsync($"{Log}/{folder:D7}")).Where(segment => segment >= first));
        }

        return empty;
    }

    /// <summary>Returns the newest moment in its segments; null if there are none.</summary>
    /// <exception cref="ArchiveException">The last segment cannot be read.</exception>
    public async Task<ulong?> FindEndAsync()
    {
        if (await FindLastAsync() is not { } number)
        {
            return null;
        }

        // A standby that closes a timeline may not have been able to read its last segments.
        Segment last = await ReadAsync(number);
        return (last.Marks.HasFlag(SegmentMarks.Closed) ? await FindAsync(number - 1) ?? last : last).CompleteMs;
    }

    /// <summary>Returns the last <see cref="Segment.CompleteMs"/> up to a time; null if every segment has a later one.</summary>
    /// <exception cref="ArchiveException">A segment cannot be read.</exception>
    internal async Task<ulong?> FindEndUntilAsync(ulong untilMs)
    {
        ulong? found = null;
        foreach (SegmentRun run in await ListSegmentsAsync(0))
        {
            found = await FindEndUntilAsync(run, untilMs) ?? found;
        }

        return found;
    }

    /// <summary>Returns the complete snapshots, the oldest first.</summary>
    public async Task<SnapshotName[]> ListSnapshotsAsync() =>
        [
            .. (await store.ListAsync(Snapshots))
                .Select(name => name.Split('-').Select(ObjectStore.NumberOf).ToArray())
                .Where(numbers => numbers is [not null, not null])
                .Select(numbers => new SnapshotName((ulong)numbers[0]!, (long)numbers[1]!))
                .OrderBy(snapshot => snapshot.TakenMs),
        ];

    /// <summary>Copies the bytes before it returns. They are not compressed, because the blocks of a snapshot already are.</summary>
    public Task<bool> AddPartAsync(SnapshotName snapshot, int part, ReadOnlySpan<byte> bytes) =>
        UploadAsync(NameOf(snapshot.TakenMs, part), bytes);

    internal Task<ReadOnlyMemory<byte>> ReadPartAsync(SnapshotName snapshot, int part) =>
        ReadAsync(NameOf(snapshot.TakenMs, part), static bytes => bytes);

    public async Task<bool> CompleteAsync(SnapshotName snapshot, SnapshotManifest manifest)
    {
        await _headers.AddCopyAsync(number, header, snapshot.TakenMs);
        return await UploadAsync(NameOf(snapshot), JsonSerializer.SerializeToUtf8Bytes(manifest, ArchiveJson.Default.SnapshotManifest));
    }

    public Task<SnapshotManifest> ReadAsync(SnapshotName snapshot) =>
        ReadAsync(NameOf(snapshot), static bytes => JsonSerializer.Deserialize(bytes.Span, ArchiveJson.Default.SnapshotManifest)!);

    /// <summary>Opens the manifest of a snapshot, and looks for its parts. Returns what is wrong; null if nothing is.</summary>
    internal async Task<string?> FindDamageAsync(SnapshotName snapshot)
    {
        try
        {
            SnapshotManifest manifest = await ReadAsync(snapshot);
            if (await store.EmptyNumbersAsync($"{Parts}/{snapshot.TakenMs:D15}") is [long empty, ..])
            {
                return Empty(NameOf(snapshot.TakenMs, empty));
            }

            HashSet<long> present = [.. await PartsOfAsync(snapshot.TakenMs)];
            return Enumerable
                .Range(0, manifest.Parts)
                .Where(part => !present.Contains(part))
                .Select(part => Missing(NameOf(snapshot.TakenMs, part)))
                .FirstOrDefault();
        }
        catch (ArchiveException e)
        {
            return e.Message;
        }
    }

    internal string DescribeMissing(long segment) => Missing(NameOf(segment));

    internal string DescribeEmpty(long segment) => Empty(NameOf(segment));

    /// <summary>Returns the names of the parts of some snapshots, and of the segments in a range of numbers.</summary>
    internal async Task<List<string>> ListObjectsAsync(IEnumerable<SnapshotName> snapshots, long firstSegment, long endSegment)
    {
        var names = new List<string>();
        foreach (SnapshotName snapshot in snapshots)
        {
            names.AddRange((await PartsOfAsync(snapshot.TakenMs)).Select(part => NameOf(snapshot.TakenMs, part)));
        }

        foreach (SegmentRun run in await ListSegmentsAsync(firstSegment))
        {
            for (long segment = run.First; segment <= run.Last && segment < endSegment; segment++)
            {
                names.Add(NameOf(segment));
            }
        }

        return names;
    }

    /// <summary>Reads an object, and returns its length and why it does not open. A deleted one has no damage.</summary>
    internal async Task<(long Bytes, string? Damage)> CheckObjectAsync(string name)
    {
        if (await store.FindAsync(name) is not { } bytes)
        {
            return (0, null);
        }

        try
        {
            Open(name, bytes);
            return (bytes.Length, null);
        }
        catch (InvalidDataException e)
        {
            return (bytes.Length, $"The object {name} {e.Message}.");
        }
    }

    /// <summary>Deletes the older snapshots, then the segments that only they need, and the parts of interrupted snapshots.</summary>
    /// <param name="oldest">The oldest snapshot to keep.</param>
    internal async Task TrimAsync(SnapshotName oldest, ulong nowMs)
    {
        await DeleteBeforeAsync(oldest, Moment.Before(nowMs, LongestCompletion));
        await OpenNotes().TrimAsync(KeptNotes);
    }

    /// <summary>Deletes all objects. The header goes last, so that an interrupted deletion is continued.</summary>
    internal async Task DeleteAsync()
    {
        await DeleteBeforeAsync(new SnapshotName(ulong.MaxValue, long.MaxValue), partsBeforeMs: ulong.MaxValue);
        await OpenNotes().TrimAsync(kept: 0);
        await _headers.DeleteAsync(number);
    }

    /// <summary>Deletes the parts of interrupted snapshots. The caller uploads none meanwhile.</summary>
    internal Task DeleteUnusedPartsAsync(ulong nowMs) => DeletePartsWithoutManifestAsync(Moment.Before(nowMs, LongestCompletion));

    private static string Missing(string name) => $"The object {name} is missing.";

    private static string Empty(string name) => $"The object {name} is empty.";

    private static long[] SegmentsOf(long folder, long[] positions) =>
        Array.ConvertAll(positions, position => (folder * SegmentsInFolder) + position);

    /// <summary>A binary search, because the times of consecutive segments only grow.</summary>
    private async Task<ulong?> FindEndUntilAsync(SegmentRun run, ulong untilMs)
    {
        ulong? found = null;
        (long low, long high) = run;
        while (low <= high)
        {
            long middle = low + ((high - low) / 2);
            ulong completeMs = (await ReadAsync(middle)).CompleteMs;
            if (completeMs <= untilMs)
            {
                found = completeMs;
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return found;
    }

    private async Task DeleteBeforeAsync(SnapshotName oldest, ulong partsBeforeMs)
    {
        await DeleteAllAsync((await ListSnapshotsAsync()).Where(snapshot => snapshot.TakenMs < oldest.TakenMs).Select(NameOf));
        await DeletePartsWithoutManifestAsync(partsBeforeMs);
        foreach (long folder in (await store.NumbersAsync(Log)).Where(folder => folder * SegmentsInFolder < oldest.FirstSegment))
        {
            await DeleteAllAsync((await SegmentsInAsync(folder)).Where(segment => segment < oldest.FirstSegment).Select(NameOf));
        }

        await _headers.DeleteCopiesAsync(number, oldest.TakenMs);
    }

    private async Task DeletePartsWithoutManifestAsync(ulong beforeMs)
    {
        long[] folders = Array.FindAll(await store.NumbersAsync(Parts), takenMs => (ulong)takenMs < beforeMs);
        foreach (long takenMs in folders.Except((await ListSnapshotsAsync()).Select(snapshot => (long)snapshot.TakenMs)))
        {
            await DeleteAllAsync((await PartsOfAsync((ulong)takenMs)).Select(part => NameOf((ulong)takenMs, part)));
        }
    }

    private async Task DeleteAllAsync(IEnumerable<string> names)
    {
        foreach (string name in names)
        {
            await store.DeleteAsync(name);
        }
    }

    private async Task<long[]> SegmentsInAsync(long folder) => SegmentsOf(folder, await store.NumbersAsync($"{Log}/{folder:D7}"));

    private Task<long[]> PartsOfAsync(ulong takenMs) => store.NumbersAsync($"{Parts}/{takenMs:D15}");

    private string NameOf(long segment) => $"{Log}/{segment / SegmentsInFolder:D7}/{segment % SegmentsInFolder:D3}";

    private string NameOf(SnapshotName snapshot) => $"{Snapshots}/{snapshot.TakenMs:D15}-{snapshot.FirstSegment:D10}";

    private string NameOf(ulong takenMs, long part) => $"{Parts}/{takenMs:D15}/{part:D7}";

    private string PlaceOf(string name) => $"{header.Id:x16}/{name}";

    private byte[]? CurrentKey() =>
        header.IsEncrypted ? keys().Current ?? throw new ArchiveException($"Timeline {number} is encrypted, and there is no key.") : null;

    private ArraySegment<byte> Seal(string name, ReadOnlySpan<byte> content, bool compress) =>
        Envelope.Seal(content, PlaceOf(name), CurrentKey(), compress);

    private ReadOnlyMemory<byte> Open(string name, byte[] bytes) => Envelope.Open(bytes, PlaceOf(name), header.IsEncrypted ? keys() : null);

    private Task<bool> UploadAsync(string name, ReadOnlySpan<byte> content) =>
        store.UploadAsync(name, Seal(name, content, compress: false), failed: null);

    private Task<T> ReadAsync<T>(string name, Func<ReadOnlyMemory<byte>, T> decode) =>
        store.ReadAsync(name, bytes => decode(Open(name, bytes)));
}

/// <summary>Segments with consecutive numbers.</summary>
internal readonly record struct SegmentRun(long First, long Last)
{
    public bool Contains(long segment) => First <= segment && segment <= Last;
}
