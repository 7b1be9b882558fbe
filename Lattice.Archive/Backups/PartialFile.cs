using Lattice.Core.Disk;

namespace Lattice.Archive.Backups;

/// <summary>A file that gets its name only when it is complete, and that only its owner can read.</summary>
public sealed class PartialFile : IBackupOutput
{
    private readonly string _path;
    private readonly FileStream _file;
    private bool _isCommitted;

    /// <exception cref="IOException">The file cannot be written, or another process is writing it.</exception>
    public PartialFile(string path)
    {
        _path = Path.GetFullPath(path);
        DiskSync.RequireReplaceable(_path);
        DiskSync.CreateDirectory(Path.GetDirectoryName(_path)!);
        _file = PrivateFile.Open(PartialPath);
    }

    /// <summary>Path of the file until it is committed.</summary>
    internal string PartialPath => _path + ".partial";

    public Stream Content => _file;

    public void Sync() => DiskSync.SyncFile(_file);

    public BackupFile Finish()
    {
        Sync();
        return BackupFile.At(PartialPath);
    }

    public void Commit()
    {
        _file.Dispose();
        File.Move(PartialPath, _path, overwrite: true);
        _isCommitted = true;
        try
        {
            DiskSync.SyncDirectory(Path.GetDirectoryName(_path)!);
        }
        catch (IOException e)
        {
            throw new UnsyncedNameException(_path, e);
        }
    }

    /// <summary>The file is also deleted if closing it fails, for example on a full volume.</summary>
    public void Dispose()
    {
        try
        {
            _file.Dispose();
        }
        finally
        {
            if (!_isCommitted)
            {
                File.Delete(PartialPath);
            }
        }
    }
}
