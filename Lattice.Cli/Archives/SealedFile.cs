using System.Buffers.Binary;
using Lattice.Archive.Backups;
using Lattice.Cli.Backup;
using Lattice.Core.Disk;

namespace Lattice.Cli.Archives;

/// <summary>An encrypted backup as one file: the head, then each part after its length.</summary>
internal sealed class SealedFile(string path) : ISealedStore
{
    private readonly string _partial = path + ".partial";
    private FileStream? _file;

    public async Task<SealedBackup?> FindAsync()
    {
        if (!File.Exists(path))
        {
            return null;
        }

        _file = File.OpenRead(path);
        return await TakeAsync(SealedBackup.HeadBytes) is { } head ? SealedBackup.Parse(head) : null;
    }

    public async Task WriteAsync(SealedBackup backup, long number, ArraySegment<byte> part)
    {
        if (_file is null)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            _file = PrivateFile.Open(_partial);
            await _file.WriteAsync(backup.Head);
        }

        byte[] length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, part.Count);
        await _file.WriteAsync(length);
        await _file.WriteAsync(part);
        _file.Flush(flushToDisk: true);
    }

    public async Task<byte[]?> ReadAsync(SealedBackup backup, long number)
    {
        if (number == 0)
        {
            _file!.Position = SealedBackup.HeadBytes;
        }

        // A damaged length must not allocate much. The part then does not open.
        return await TakeAsync(sizeof(int)) is { } length
            ? await TakeAsync(Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(length), 0, 2 * SealedBackup.PartBytes))
            : null;
    }

    public async Task CommitAsync(SealedBackup backup)
    {
        await _file!.DisposeAsync();
        File.Move(_partial, path, overwrite: true);
        _file = null;
        new PhysicalDisk().SyncDirectory(Path.GetDirectoryName(path)!);
    }

    public void Dispose()
    {
        if (_file?.Name == _partial)
        {
            File.Delete(_partial);
        }

        _file?.Dispose();
    }

    private async Task<byte[]?> TakeAsync(int count)
    {
        byte[] bytes = new byte[count];
        return await _file!.ReadAtLeastAsync(bytes, count, throwOnEndOfStream: false) == count ? bytes : null;
    }
}
