using System.Globalization;
using System.IO.Hashing;
using Lattice.Archive.Format;
using Lattice.Cli.Applications;
using Lattice.Cli.Import;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Cli.Archives;

/// <summary>Compares the records of a backup or an archive with a running cluster, and writes them into it.</summary>
/// <param name="client">A client of the cluster.</param>
/// <param name="clock">The time of that cluster.</param>
/// <param name="prefix">The prefix of all records.</param>
/// <param name="read">Returns the records that have not expired at a time.</param>
internal sealed class PrefixRestore(
    ILatticeClient client,
    TimeProvider clock,
    byte[] prefix,
    Func<DateTimeOffset, IEnumerable<ScannedRecord>> read
)
{
    // A write has a time to live, not an expiry time. So a restored record expires later by the time that its write took.
    private static readonly TimeSpan ExpiryTolerance = TimeSpan.FromSeconds(5);

    // One time for all passes, so that they have the same records.
    private readonly DateTimeOffset _now = Moment.ToTime(Moment.Of(clock.GetUtcNow()));

    /// <summary>Whether records that the source does not have are deleted.</summary>
    public bool IsExact { get; init; }

    /// <summary>Limits the restore to one grain; null: all records with the prefix.</summary>
    public GrainRecords? Grain { get; init; }

    /// <summary>Whether the source has any record with the prefix, also of another grain.</summary>
    public bool HasPrefix => read(_now).Any();

    private IEnumerable<ScannedRecord> Source => read(_now).Where(record => IsSelected(record.Key.Span));

    public async Task<PrefixDifference> CompareAsync(CancellationToken cancellation)
    {
        (long missing, long changed, long unchanged) = (0, 0, 0);
        await ForEachAsync(
            Source.Where(IsData),
            async record =>
            {
                LatticeRecord? current = await client.GetAsync(record.Key, cancellation: cancellation);
                if (current is null)
                {
                    Interlocked.Increment(ref missing);
                }
                else if (IsSame(current, record))
                {
                    Interlocked.Increment(ref unchanged);
                }
                else
                {
                    Interlocked.Increment(ref changed);
                }
            },
            cancellation
        );

        // Clients may delete records between the comparison and this count, so the difference can be negative.
        long inCluster = await ScanAsync(cancellation).LongCountAsync(cancellation);
        long onlyInCluster = Math.Max(0, inCluster - changed - unchanged);
        return new PrefixDifference(missing, changed, unchanged, onlyInCluster);
    }

    /// <summary>Whether the source has stream queues. Their positions are not among the differences, and are written last.</summary>
    public bool HasQueues() =>
        Source.Any(found => ApplicationRecords.RoleOf(found.Key.Span, found.Record.Value.Span) == RecordRole.QueuePosition);

    /// <summary>Returns the service ids of the Orleans applications whose data the source has.</summary>
    public string[] FindApplications() =>
        [.. Source.Select(found => ProviderRecords.ServiceOfData(found.Key.Span)).OfType<string>().Distinct()];

    /// <summary>Skipped records keep their revisions, and a repetition writes only the rest.</summary>
    public async Task<(long Written, long Deleted)> WriteAsync(bool skipsUnchanged, TextWriter notices, CancellationToken cancellation)
    {
        var target = new ApplicationWriter(client, notices);
        var deletions = new RecordWriter(record => target.DeleteAsync(record.Key));
        (long written, long live) = (0, 0);
        try
        {
            // Deleted afterwards, a record could be one that a running application has built on the restored ones.
            if (IsExact)
            {
                await DeleteNewerAsync(deletions, cancellation);
            }

            await ForEachAsync(Source, WriteOneAsync, cancellation);
            await target.FinishAsync();
            if (live > 0)
            {
                notices.WriteLine($"lattice: {ApplicationRecords.LiveNotice}: {live}.");
            }

            return (written, deletions.Written);
        }
        catch (OperationCanceledException)
        {
            notices.WriteLine("lattice: The records may be restored in part. Repeat the command to restore the rest.");
            throw;
        }
        catch (LatticeException e) when (e is not LatticeAccessException)
        {
            throw new CommandFailedException(
                ExitCodes.Unavailable,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{written} records or more were restored{(IsExact ? $", and {deletions.Written} or more deleted" : "")}, "
                        + $"then: {e.Message} Repeat the command to restore the rest."
                ),
                e
            );
        }

        async Task WriteOneAsync(ImportRecord record)
        {
            RecordRole role = record.Role;
            if (role == RecordRole.Live)
            {
                Interlocked.Increment(ref live);
            }
            else if (role is RecordRole.QueuePosition or RecordRole.Classes)
            {
                await target.PutAsync(record.Key, record.Value, timeToLive: null);
            }
            else if (!skipsUnchanged || !IsSame(await client.GetAsync(record.Key, cancellation: CancellationToken.None), record))
            {
                await target.PutAsync(record.Key, record.Value, RestOf(record.TimeToLive));
                Interlocked.Increment(ref written);
            }
        }
    }

    private static bool IsData(ScannedRecord found) =>
        ApplicationRecords.RoleOf(found.Key.Span, found.Record.Value.Span)
            is not (RecordRole.Live or RecordRole.QueuePosition or RecordRole.Classes);

    private static bool IsAlike(TimeSpan? timeToLive, TimeSpan? other) =>
        timeToLive == other || (timeToLive - other)?.Duration() <= ExpiryTolerance;

    private bool IsSame(LatticeRecord? current, ImportRecord record) =>
        current is not null && IsAlike(current.ExpiresAt - _now, record.TimeToLive) && current.Value.Span.SequenceEqual(record.Value);

    /// <summary>Returns what is left of a time to live. A record that has expired meanwhile still has to replace the present one.</summary>
    private TimeSpan? RestOf(TimeSpan? timeToLive)
    {
        TimeSpan? rest = _now + timeToLive - clock.GetUtcNow();
        return rest?.TotalMilliseconds < 1 ? TimeSpan.FromMilliseconds(1) : rest;
    }

    private bool IsSelected(ReadOnlySpan<byte> key) => !SystemKeys.IsReserved(key) && (Grain is null || Grain.Contains(key));

    /// <summary>Reads the records of the cluster that a restore may change.</summary>
    private IAsyncEnumerable<ScannedRecord> ScanAsync(CancellationToken cancellation)
    {
        // Only records of no grain need their values to be recognized.
        KeyRange range = KeyRange.Prefix(prefix);
        return client
            .ScanAsync(range.From, range.To, keysOnly: Grain is not null, cancellation: cancellation)
            .Where(found => IsSelected(found.Key.Span) && IsData(found));
    }

    private async Task DeleteNewerAsync(RecordWriter writer, CancellationToken cancellation)
    {
        // The source is not in the order of the keys, so it cannot be merged with the scan.
        HashSet<UInt128> kept = [.. Source.Select(record => XxHash128.HashToUInt128(record.Key.Span))];
        await foreach (
            ScannedRecord found in ScanAsync(cancellation).Where(found => !kept.Contains(XxHash128.HashToUInt128(found.Key.Span)))
        )
        {
            await writer.AddAsync(new ImportRecord(0, found.Key.ToArray(), Value: [], TimeToLive: null));
        }

        await writer.FinishAsync();
    }

    private async Task ForEachAsync(IEnumerable<ScannedRecord> records, Func<ImportRecord, Task> handle, CancellationToken cancellation)
    {
        var writer = new RecordWriter(handle);
        foreach (ScannedRecord record in records)
        {
            cancellation.ThrowIfCancellationRequested();
            await writer.AddAsync(new ImportRecord(0, record.Key.ToArray(), record.Record.Value.ToArray(), record.Record.ExpiresAt - _now));
        }

        await writer.FinishAsync();
    }
}
