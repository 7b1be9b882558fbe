using Lattice.Archive.Backups;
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

    /// <summary>Reads the records with a prefix, with the writes of all committed transactions. Skips expired records.</summary>
    /// <exception cref="CommandFailedException">The backup is damaged.</exception>
    public IEnumerable<ScannedRecord> Read(byte[] prefix, DateTimeOffset now) => Visible(SlotCoverage.ReadRecords(_snapshot, prefix), now);

    /// <summary>Like <see cref="Read"/>, but without the records that have a lease.</summary>
    public IEnumerable<ScannedRecord> ReadRestorable(byte[] prefix, DateTimeOffset now) =>
        Visible(SlotCoverage.ReadRestorable(_snapshot, prefix), now);

    /// <inheritdoc/>
    public void Dispose() => _snapshot.Dispose();

    private IEnumerable<ScannedRecord> Visible(IEnumerable<SnapshotRecord> all, DateTimeOffset now)
    {
        ulong clock = (ulong)now.ToUnixTimeMilliseconds();
        using IEnumerator<SnapshotRecord> records = all.GetEnumerator();
        while (MoveNext(records))
        {
            (ReadOnlyMemory<byte> key, StateRecord record) = records.Current;
            if (record.VisibleAt(clock).Exists && !SystemKeys.IsReserved(key.Span))
            {
                yield return new ScannedRecord(key, new LatticeRecord(record.Value, record.Revision, ExpiryOf(record)));
            }
        }
    }

    public static DateTimeOffset? ExpiryOf(StateRecord record) =>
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
