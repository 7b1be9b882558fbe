using Microsoft.Win32.SafeHandles;

namespace Lattice.Core.Disk;

internal sealed class PhysicalFile : IDiskFile
{
    private const int DiskFullOnWindows = unchecked((int)0x80070070);

    /// <summary>
    /// Zeros are written in pieces, with regular syncs. Otherwise they would fill the queue of the disk and delay the syncs of
    /// other files.
    /// </summary>
    private const int ZeroBytes = 1 << 20;
    private const int ZeroSyncBytes = 8 << 20;

    private readonly string _path;

    // Owns the handle. Only a stream can create a file with a mode.
    private readonly FileStream _stream;
    private readonly SafeFileHandle _handle;
    private DirectAppender? _appender;
    private bool _hasAppended;

    private PhysicalFile(string path, FileStream stream)
    {
        _path = path;
        _stream = stream;
        _handle = stream.SafeFileHandle;
    }

    public long Length => RandomAccess.GetLength(_handle);

    public static PhysicalFile Open(string path, DiskFileMode mode)
    {
        var options = new FileStreamOptions
        {
            Mode = mode == DiskFileMode.Create ? FileMode.CreateNew : FileMode.Open,
            Access = mode == DiskFileMode.Read ? FileAccess.Read : FileAccess.ReadWrite,
            Share = FileShare.ReadWrite | FileShare.Delete,
            BufferSize = 0,
        };
        if (mode == DiskFileMode.Create && !OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OtherUsers.ClosedFile;
        }

        return Guard(path, () => new PhysicalFile(path, new FileStream(path, options)));
    }

    public int Read(long offset, Span<byte> buffer)
    {
        int done = 0;
        try
        {
            while (done < buffer.Length)
            {
                int read = RandomAccess.Read(_handle, buffer[done..], offset + done);
                if (read == 0)
                {
                    break;
                }

                done += read;
            }

            return done;
        }
        catch (IOException e)
        {
            throw Classify(_path, e);
        }
    }

    public void DropPageCache()
    {
        if (OperatingSystem.IsLinux())
        {
            Posix.ForgetCached(_handle);
        }
    }

    public void Write(long offset, ReadOnlySpan<byte> data)
    {
        _appender?.DiscardLastBlock();
        try
        {
            RandomAccess.Write(_handle, data, offset);
        }
        catch (IOException e)
        {
            throw Classify(_path, e);
        }
    }

    public void Append(long offset, ReadOnlySpan<byte> data)
    {
        // A direct write covers whole blocks, and must not extend the file.
        if (DirectAppender.EndOf(offset, data.Length) <= Length && Appender() is { } appender)
        {
            try
            {
                appender.Append(this, offset, data);
                return;
            }
            catch (IOException e) when (Posix.IsRefused(e.HResult))
            {
                // Some file systems reject direct I/O only at the first write.
                appender.Dispose();
                _appender = null;
            }
            catch (IOException e)
            {
                throw Classify(_path, e);
            }
        }

        Write(offset, data);
    }

    public void Preallocate(long length)
    {
        long start = Length;
        if (length <= start)
        {
            return;
        }

        if (OperatingSystem.IsLinux())
        {
            // All or nothing, and contiguous if the file system can do that. A full disk is detected here.
            Posix.Allocate(_handle, _path, start, length - start);
        }

        // Allocated blocks are still marked as unwritten. The first write to each would change metadata, and fdatasync would have
        // to commit the journal. Writing zeros now avoids that.
        byte[] zeros = new byte[(int)Math.Min(ZeroBytes, length - start)];
        long unsynced = 0;
        for (long at = start; at < length; )
        {
            int count = (int)Math.Min(zeros.Length, length - at);
            Append(at, zeros.AsSpan(0, count));
            at += count;
            unsynced += count;
            if (unsynced >= ZeroSyncBytes)
            {
                Sync();
                unsynced = 0;
            }
        }
    }

    public void Reserve(long length)
    {
        if (OperatingSystem.IsLinux())
        {
            Posix.Allocate(_handle, _path, 0, length);
        }
        else
        {
            Preallocate(length);
        }
    }

    public void Truncate(long length)
    {
        _appender?.DiscardLastBlock();
        Guard(_path, () => RandomAccess.SetLength(_handle, length));
    }

    public void Sync() => DiskSync.SyncData(_handle, _path);

    public void Dispose()
    {
        _appender?.Dispose();
        _stream.Dispose();
    }

    internal static void Guard(string path, Action operation) => Guard(path, () =>
        {
            operation();
            return true;
        });

    private DirectAppender? Appender()
    {
        if (!_hasAppended)
        {
            _hasAppended = true;
            _appender = DirectAppender.TryCreate(_handle);
        }

        return _appender;
    }

    internal static T Guard<T>(string path, Func<T> operation)
    {
        try
        {
            return operation();
        }
        catch (IOException e) when (e is not FileNotFoundException and not DirectoryNotFoundException)
        {
            throw Classify(path, e);
        }
    }

    /// <summary>Tells full and failed disks apart from other errors.</summary>
    private static IOException Classify(string path, IOException e) =>
        e switch
        {
            DiskFullException or DiskFailedException or ResourceShortageException => e,
            _ when Posix.IsShortage(e.HResult) => new ResourceShortageException(
                $"The system has no file descriptor or memory left for {path}: {e.Message} See 'ulimit -n' and LimitNOFILE of the service.",
                e
            ),
            _ when Posix.IsFull(e.HResult) || e.HResult == DiskFullOnWindows => new DiskFullException(Posix.DiskFullMessage(path), e),
            _ when Posix.IsReadOnly(e.HResult) => new DiskFailedException(
                $"{path} is on a volume that is mounted read-only. The kernel does that after a disk error: "
                    + "check the kernel log before you mount the volume for writing.",
                e
            ),
            _ when Posix.IsFailure(e.HResult) => new DiskFailedException(
                $"The disk failed at {path}: {e.Message} Check the disk and the kernel log before you use its data again.",
                e
            ),
            _ => e,
        };
}
