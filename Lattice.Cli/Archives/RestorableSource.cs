using Lattice.Archive.Format;
using Lattice.Cli.Backup;
using Lattice.Client;
using Lattice.Client.Core.Erasures;
using Lattice.Core.Snapshots;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Archives;

/// <summary>The records of a backup or an archive that are written into a running cluster.</summary>
/// <param name="stored">Reads all records anew.</param>
internal sealed class RestorableSource(Func<IEnumerable<SnapshotRecord>> stored)
{
    private ErasedData _erased = ErasedData.None;

    /// <summary>Number of the records that the last whole pass has left out, because they would outlive their lease.</summary>
    public long Leased { get; private set; }

    /// <summary>Finds the grains that were erased after the time of the source.</summary>
    /// <param name="client">The cluster that gets the records.</param>
    /// <param name="archived">The erasures that the source knows.</param>
    /// <param name="at">The time of the source.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task LeaveOutErasedAsync(ILatticeClient client, Erasure[] archived, DateTimeOffset at, CancellationToken cancellation)
    {
        List<Erasure> erasures = [.. archived];
        foreach (string service in stored().Select(found => RecordOwner.Of(found.Key.Span, value: [])?.Service).OfType<string>().Distinct())
        {
            erasures.AddRange(await new ErasureMarks(client, service).ReadAllAsync(ReadConsistency.Linearizable, cancellation));
        }

        _erased = new ErasureFilter(erasures).After(Moment.Of(at));
    }

    public IEnumerable<ScannedRecord> Read(DateTimeOffset now)
    {
        long leased = 0;
        foreach (SnapshotRecord found in stored().Where(found => found.Record.VisibleAt(Moment.Of(now)).Exists))
        {
            ScannedRecord whole = BackupRecords.Export(found).Found;
            if (found.Lease != 0)
            {
                leased++;
            }
            else if (_erased.RestOf(whole.Key.Span, whole.Record.Value) is { } rest)
            {
                yield return whole with
                {
                    Record = whole.Record with { Value = rest },
                };
            }
        }

        Leased = leased;
    }
}
