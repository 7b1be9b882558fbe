using Lattice.Archive.Format;

namespace Lattice.Archive.Backups;

/// <summary>Seals a backup while it is written, so that no plain copy reaches a disk. The caller disposes the store.</summary>
public sealed class SealedOutput : IBackupOutput
{
    private readonly string _address;
    private readonly ISealedStore _store;
    private readonly ArchiveKeys _keys;
    private readonly SealedBackup _backup;
    private readonly SealedWriter _writer;

    public SealedOutput(string address, ISealedStore store, ArchiveKeys keys)
    {
        (_address, _store, _keys) = (address, store, keys);
        _backup = SealedBackup.New(isEncrypted: keys.Current is not null);
        _writer = new SealedWriter(_backup, keys, (number, part) => store.Write(_backup, number, part));
    }

    public Stream Content => _writer;

    // The store makes each part durable.
    public void Sync() { }

    public BackupFile Finish()
    {
        _writer.Complete();
        return new BackupFile(_address, () => new SealedReader(_backup, _store.Read(_backup), _keys));
    }

    public void Commit() => _store.Commit(_backup);

    public void Dispose() => _writer.Dispose();
}
