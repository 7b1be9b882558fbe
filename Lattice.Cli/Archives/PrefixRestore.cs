using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Replay;
using Lattice.Cli.Import;
using Lattice.Client;
using Lattice.Core.Snapshots;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Archives;

/// <summary>Compares the records of a backup or an archive with a running cluster, and writes them into it.</summary>
/// <param name="client">A client of the cluster.</param>
/// <param name="prefix">The prefix of all records.</param>
/// <param name="read">Returns the records that have not expired at a time.</param>
internal sealed class PrefixRestore(LatticeClient client, byte[] prefix, Func<DateTimeOffset, IEnumerable<ScannedRecord>> read)
{
    public static PrefixRestore Of(LatticeClient client, byte[] prefix, RestoredState state) =>
        new(client, prefix, now => state.Records(prefix).Where(found => found.Record.VisibleAt(Moment.Of(now)).Exists).Select(Scanned));

    public async Task<PrefixDifference> CompareAsync(CancellationToken cancellation)
    {
        (long missing, long changed, long unchanged) = (0, 0, 0);
        await ForEachAsync(
            async (record, now) =>
            {
                LatticeRecord? current = await client.GetAsync(record.Key, cancellation: cancellation);
                Interlocked.Increment(ref current is null ? ref missing : ref IsSame(current, record, now) ? ref unchanged : ref changed);
            },
            cancellation
        );
        KeyRange range = KeyRange.Prefix(prefix);
        long all = await client.ScanAsync(range.From, range.To, keysOnly: true, cancellation: cancellation).LongCountAsync(cancellation);
        return new PrefixDifference(missing, changed, unchanged, Math.Max(0, all - changed - unchanged));
    }

    /// <summary>Returns the number of written records. Skipped ones keep their revisions, and a repetition writes only the rest.</summary>
    public async Task<long> WriteAsync(bool skipsUnchanged, CancellationToken cancellation)
    {
        long written = 0;
        try
        {
            await ForEachAsync(
                async (record, now) =>
                {
                    if (!skipsUnchanged || !IsSame(await client.GetAsync(record.Key, cancellation: CancellationToken.None), record, now))
                    {
                        await client.PutAsync(record.Key, record.Value, record.TimeToLive, CancellationToken.None);
                        Interlocked.Increment(ref written);
                    }
                },
                cancellation
            );
            return written;
        }
        catch (LatticeException e) when (e is not LatticeAccessException)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{written} records or more were restored, then: {e.Message} Repeat the command to restore the rest."
                ),
                e
            );
        }
    }

    private static ScannedRecord Scanned(SnapshotRecord found) =>
        new(found.Key, new LatticeRecord(found.Record.Value, 0, found.Record.ExpiryMs == 0 ? null : Moment.ToTime(found.Record.ExpiryMs)));

    private static bool IsSame(LatticeRecord? current, ImportRecord record, DateTimeOffset now) =>
        current is not null && current.ExpiresAt - now == record.TimeToLive && current.Value.Span.SequenceEqual(record.Value);

    private async Task ForEachAsync(Func<ImportRecord, DateTimeOffset, Task> handle, CancellationToken cancellation)
    {
        DateTimeOffset now = Moment.ToTime(Moment.Of(TimeProvider.System.GetUtcNow()));
        var writer = new RecordWriter(record => handle(record, now));
        foreach (ScannedRecord record in read(now))
        {
            cancellation.ThrowIfCancellationRequested();
            await writer.AddAsync(new ImportRecord(0, record.Key.ToArray(), record.Record.Value.ToArray(), record.Record.ExpiresAt - now));
        }

        await writer.FinishAsync();
    }
}
