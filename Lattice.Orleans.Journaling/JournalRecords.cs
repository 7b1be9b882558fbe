using System.Globalization;
using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Orleans.Journaling;

/// <summary>
/// The records of one journal, in one slot: the <see cref="JournalHead"/> in <c>SERVICE/durable/PROVIDER/heads/ID</c>, and the contents in
/// <c>SERVICE/durable/PROVIDER/segments/{HEAD}/GENERATION/NUMBER</c>.
/// </summary>
internal sealed class JournalRecords
{
    /// <summary>Below the default limits of a cluster: 1 MiB for a value, 4 MiB and 128 operations for a command.</summary>
    public const int SegmentBytes = 1_000_000;

    /// <inheritdoc cref="SegmentBytes"/>
    public const int SegmentsPerCommand = 3;

    /// <inheritdoc cref="SegmentBytes"/>
    public const int KeysPerCommand = 100;

    // The generation, a slash and the number.
    private const int SegmentNameLength = 16 + 1 + 10;

    private readonly PatientClient _client;
    private readonly byte[] _segments;

    public JournalRecords(PatientClient client, byte[] prefix, string id)
    {
        _client = client;
        HeadKey = [.. HeadsOf(prefix), .. Encoding.UTF8.GetBytes(id)];
        _segments = [.. prefix, .. "segments/{"u8, .. HeadKey, .. "}/"u8];
    }

    public byte[] HeadKey { get; }

    public static byte[] HeadsOf(byte[] prefix) => [.. prefix, .. "heads/"u8];

    public byte[] KeyOf(string generation, int segment) =>
        [.. _segments, .. Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{generation}/{segment:D10}"))];

    public Condition HeadIs(LatticeRecord? head) =>
        head is null ? Condition.IsAbsent(HeadKey) : Condition.HasRevision(HeadKey, head.Revision);

    public Task<LatticeRecord?> ReadHeadAsync(CancellationToken cancellation) =>
        _client.RunAsync(lattice => lattice.GetAsync(HeadKey, cancellation: cancellation), cancellation);

    public Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancellation) =>
        _client.RunAsync(lattice => lattice.ExecuteAsync(command, cancellation), cancellation);

    /// <summary>Returns the writes of the segments that continue a generation with some bytes.</summary>
    public Operation[] Split(string generation, int first, byte[] bytes) =>
        [.. bytes.Chunk(SegmentBytes).Select((segment, place) => Operation.Put(KeyOf(generation, first + place), segment))];

    /// <summary>Returns null if a segment is missing, as after a replacement of the contents.</summary>
    public async Task<ReadOnlyMemory<byte>[]?> ReadSegmentsAsync(JournalHead head, CancellationToken cancellation)
    {
        if (head.Segments == 0)
        {
            return [];
        }

        ScannedRecord[] found = await ScanAsync(
                new KeyRange(KeyOf(head.Generation, 0), KeyOf(head.Generation, head.Segments)),
                keysOnly: false,
                cancellation
            )
            .ConfigureAwait(false);
        return found.Length == head.Segments ? Array.ConvertAll(found, segment => segment.Record.Value) : null;
    }

    /// <summary>
    /// Deletes the segments of all generations but that of a head, as long as the head is unchanged. Those of a writer that is just
    /// replacing the contents are among them, so that writer checks its segments when it stores its head.
    /// </summary>
    /// <returns>Whether it has deleted all.</returns>
    public async Task<bool> DeleteOtherSegmentsAsync(LatticeRecord head, CancellationToken cancellation)
    {
        KeyRange kept = JournalHead.DecodeExisting(head) is { } present
            ? KeyRange.Prefix(KeyOf(present.Generation, 0).AsMemory()[..^10])
            : KeyRange.Key(HeadKey);
        ScannedRecord[] all = await ScanAsync(KeyRange.Prefix(_segments), keysOnly: true, cancellation).ConfigureAwait(false);

        // The id of another journal may continue this one's with "}/".
        IEnumerable<ScannedRecord> others = all.Where(found =>
            found.Key.Length == _segments.Length + SegmentNameLength && !kept.Contains(found.Key.Span)
        );
        foreach (ScannedRecord[] some in others.Chunk(KeysPerCommand))
        {
            var delete = new Command([HeadIs(head)], Array.ConvertAll(some, segment => Operation.Delete(segment.Key)));
            if ((await ExecuteAsync(delete, cancellation).ConfigureAwait(false)).Status != CommandStatus.Done)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Removes all records of a journal whose head says that it is deleted.</summary>
    public async Task FinishDeletionAsync(LatticeRecord head, CancellationToken cancellation)
    {
        if (await DeleteOtherSegmentsAsync(head, cancellation).ConfigureAwait(false))
        {
            await ExecuteAsync(new Command([HeadIs(head)], [Operation.Delete(HeadKey)]), cancellation).ConfigureAwait(false);
        }
    }

    private Task<ScannedRecord[]> ScanAsync(KeyRange range, bool keysOnly, CancellationToken cancellation) =>
        _client.RunAsync(
            lattice => lattice.ScanAsync(range.From, range.To, keysOnly, cancellation: cancellation).ToArrayAsync(cancellation).AsTask(),
            cancellation
        );
}
