using Lattice.Archive.Format;
using Lattice.Cli.Backup;
using Lattice.Core.Snapshots;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Archives;

/// <summary>The records of a backup or an archive that are written into a running cluster.</summary>
/// <param name="stored">Reads all records anew.</param>
internal sealed class RestorableSource(Func<IEnumerable<SnapshotRecord>> stored)
{
    /// <summary>Number of the records that the last whole pass has left out, because they would outlive their lease.</summary>
    public long Leased { get; private set; }

    public IEnumerable<ScannedRecord> Read(DateTimeOffset now)
    {
        long leased = 0;
        foreach (SnapshotRecord found in stored().Where(found => found.Record.VisibleAt(Moment.Of(now)).Exists))
        {
            if (found.Lease == 0)
            {
                yield return BackupRecords.Export(found).Found;
            }
            else
            {
                leased++;
            }
        }

        Leased = leased;
    }
}
