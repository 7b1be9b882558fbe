using Lattice.Archive.Backups;
using Lattice.Cli.Export;
using Lattice.Core.Sharding;
using Lattice.Core.Snapshots;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using ScannedRecord = Lattice.Grains.Requests.ScannedRecord;

namespace Lattice.Cli.Backup;

/// <summary>The records in a backup, read on demand.</summary>
internal sealed class BackupRecords : IDisposable
{
    private readonly string _name;
    private readonly SnapshotFileReader _snapshot;

    /// <summary>Opens a backup after verifying the archive's checksums. Warns if it is partial.</summary>
    /// <exception cref="CommandFailedException">The backup does not exist, or cannot be used.</exception>
    public BackupRecords(BackupFile backup, TextWriter warnings)
    {
        _name = backup.Name;
        if (!backup.Exists)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"The backup {_name} does not exist.");
        }

        try
        {
            (Manifest, _snapshot) = BackupReader.Open(backup);
        }
        catch (BackupDamagedException e)
        {
            throw new CommandFailedException(ExitCodes.Negative, e.Message, e);
        }

        foreach (string notice in Manifest.Notices)
        {
            warnings.WriteLine($"lattice: {notice}");
        }
    }

    /// <summary>The manifest of the backup.</summary>
    public BackupManifest Manifest { get; }

    public static ExportedRecord Export(SnapshotRecord found) =>
        new(
            new ScannedRecord(found.Key, new LatticeRecord(found.Record.Value, found.Record.Revision, ExpiryOf(found.Record))),
            found.Lease
        );

    /// <summary>Reads the records with a prefix, with the writes of all committed transactions. They may have expired.</summary>
    /// <exception cref="CommandFailedException">The backup is damaged.</exception>
    public IEnumerable<SnapshotRecord> Read(byte[] prefix)
    {
        using IEnumerator<SnapshotRecord> records = SlotCoverage.ReadRecords(_snapshot, prefix).GetEnumerator();
        while (MoveNext(records))
        {
            yield return records.Current;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _snapshot.Dispose();

    private static DateTimeOffset? ExpiryOf(StateRecord record) =>
        record.ExpiryMs switch
        {
            0 => null,
            ulong ms when ms > (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() => DateTimeOffset.MaxValue,
            ulong ms => DateTimeOffset.FromUnixTimeMilliseconds((long)ms),
        };

    private bool MoveNext(IEnumerator<SnapshotRecord> records)
    {
        try
        {
            return records.MoveNext();
        }
        catch (SnapshotCorruptException e)
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"The backup {_name} is damaged and cannot be read to its end: {e.Message} Use another one.",
                e
            );
        }
    }
}
