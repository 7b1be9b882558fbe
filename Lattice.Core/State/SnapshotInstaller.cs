using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Storage;

namespace Lattice.Core.State;

/// <summary>
/// Installs the blocks of a <see cref="GroupSnapshot"/> into a new epoch of the group. Nothing reads that epoch before
/// <see cref="Complete"/> activates it, in one batch with the deletion of the old one. An installation that a crash or
/// <see cref="Dispose"/> interrupts has no effect. Memory use is that of a block and a batch, or of the longest row. Any thread
/// may add blocks, one at a time. Only the group's loop completes it.
/// </summary>
internal sealed class SnapshotInstaller : ISnapshotRows, IDisposable
{
    private const int BatchBytes = 1 << 20;

    private readonly IStateEngine _engine;
    private readonly StateKeys _keys;
    private readonly Action<SnapshotInstaller> _completed;
    private readonly SnapshotParser _parser;
    private readonly StateBatch _batch;
    private int _batchBytes;
    private bool _done;
    private bool _disposed;

    /// <param name="expected">Position and members of the snapshot.</param>
    /// <param name="records">The records of the new epoch.</param>
    /// <param name="firstAbandoned">First epoch of earlier installations that were not completed.</param>
    /// <param name="completed">Replaces the group's state with the new one.</param>
    internal SnapshotInstaller(SnapshotMetadata expected, RecordStore records, uint firstAbandoned, Action<SnapshotInstaller> completed)
    {
        _engine = records.Engine;
        _keys = records.Keys;
        SystemRecords = new SystemRecordIndex(records);
        _completed = completed;
        _parser = new SnapshotParser(_keys.Group, expected.Position, this);
        _batch = _engine.CreateBatch();
        if (firstAbandoned < _keys.Epoch)
        {
            // Deletes rows that an abandoned installation could not delete because the volume was full. They must not fill it
            // forever.
            _batch.DeleteRange(StateKeys.EpochStart(_keys.Group, firstAbandoned), StateKeys.EpochStart(_keys.Group, _keys.Epoch));
        }

        Digests = new DigestTable(_keys.Group);
    }

    /// <summary>Whether all blocks are received and valid.</summary>
    public bool IsComplete => _parser.IsComplete;

    internal StateKeys Keys => _keys;

    /// <summary>Digests of the installed rows.</summary>
    internal DigestTable Digests { get; }

    /// <summary>Built with the blocks, so that the loop need not read the records again.</summary>
    internal SystemRecordIndex SystemRecords { get; }

    internal SnapshotHeader Header => _parser.Header!;

    /// <summary>Installs the next block.</summary>
    /// <exception cref="SnapshotCorruptException">
    /// The block is damaged, out of order, or from another snapshot. Dispose the installer.
    /// </exception>
    /// <exception cref="DiskFullException">The volume is full. Dispose the installer.</exception>
    public void Add(ReadOnlyMemory<byte> block)
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        _parser.Add(block.Span);
        if (_parser.IsComplete)
        {
            Digests.CheckAgainst(Header);
        }

        if (_batchBytes >= BatchBytes || _parser.IsComplete)
        {
            _engine.Write(_batch);
            _batch.Clear();
            _batchBytes = 0;
        }
    }

    /// <summary>Replaces the group's state with the new one atomically, and deletes the old one.</summary>
    /// <exception cref="DiskFullException">
    /// The volume is full, and the old state remains active; call again when there is space.
    /// </exception>
    public void Complete()
    {
        ObjectDisposedException.ThrowIf(_disposed, this);
        if (!IsComplete || _done)
        {
            throw new InvalidOperationException(
                $"Group {_keys.Group}: the snapshot cannot be completed, because blocks are missing or it is completed already."
            );
        }

        _completed(this);
        _done = true;
    }

    /// <summary>Deletes the installed rows, unless the installation is completed.</summary>
    public void Dispose()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;
        _parser.Dispose();
        try
        {
            if (!_done)
            {
                _batch.Clear();
                _batch.DeleteRange(StateKeys.EpochStart(_keys.Group, _keys.Epoch), StateKeys.EpochStart(_keys.Group, _keys.Epoch + 1));
                _engine.Write(_batch);
            }
        }
        catch (DiskFullException)
        {
            // Nothing reads the rows. The next installation or the next start of the node deletes them.
        }
        finally
        {
            _batch.Dispose();
        }
    }

    void ISnapshotRows.Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Digests.AddOfSnapshot(kind, key, value);
        if (kind == RowKind.Record)
        {
            RecordRows.Put(_batch, _keys, key, value, wasLarge: false);
            SystemRecords.AddStored(key, value);
        }
        else
        {
            _batch.Put(_keys.Fill(kind, key), value);
        }

        _batchBytes += key.Length + value.Length;
        if (kind == RowKind.Record && new RowView(value).ExpiryMs is > 0 and ulong expiry)
        {
            _batch.Put(_keys.Expiry(expiry, key), default);
        }
    }
}
