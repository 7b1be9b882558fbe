using System.Globalization;
using System.Text;

namespace Lattice.Core.Disk;

/// <summary>
/// Reserves a data directory for one process, with an exclusive operating system lock on its file <c>LOCK</c>. The lock ends with
/// the process, even after a crash. The file contains the process id, for information only.
/// </summary>
public sealed class DataDirectoryLock : IDirectoryLock
{
    public const string FileName = "LOCK";

    private readonly FileStream _file;

    private DataDirectoryLock(FileStream file) => _file = file;

    /// <summary>Takes the lock. The directory must exist.</summary>
    /// <exception cref="DataDirectoryInUseException">Another process, or another lock in this process, holds it.</exception>
    public static DataDirectoryLock Acquire(string directory)
    {
        string path = Path.Combine(directory, FileName);
        FileStream file;
        try
        {
            // On Windows, refusing other writers is enough, and lets them read the process id.
            FileShare share = OperatingSystem.IsWindows() ? FileShare.Read : FileShare.None;
            file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, share, bufferSize: 0);
        }
        catch (IOException e) when (IsHeld(e))
        {
            throw new DataDirectoryInUseException(directory, ReadHolder(path), e);
        }

        // FileShare.None takes the same lock, unless DOTNET_SYSTEM_IO_DISABLEFILELOCKING is set.
        if (!Posix.TryLock(file.SafeFileHandle))
        {
            file.Dispose();
            throw new DataDirectoryInUseException(directory, ReadHolder(path), inner: null);
        }

        byte[] content = Encoding.ASCII.GetBytes(Environment.ProcessId.ToString(CultureInfo.InvariantCulture) + "\n");
        file.SetLength(0);
        file.Write(content);
        file.Flush();
        return new DataDirectoryLock(file);
    }

    /// <summary>
    /// Precedes renaming or deleting the directory. Windows refuses both while a file in it is open, so the lock is released there. That
    /// is safe for the same reason: if another process takes the lock meanwhile, the directory cannot be taken from it.
    /// </summary>
    public void AllowRemoval()
    {
        if (OperatingSystem.IsWindows())
        {
            Dispose();
        }
    }

    /// <summary>Releases the lock. The file remains: deleting it could take the lock from a process that has just opened it.</summary>
    public void Dispose()
    {
        if (_file.CanWrite)
        {
            _file.SetLength(0);
            _file.Dispose();
        }
    }

    /// <summary>
    /// Whether the error means that the file is locked: <c>EWOULDBLOCK</c> on Linux and macOS, a sharing violation on Windows. Any
    /// other error means that the volume does not work.
    /// </summary>
    private static bool IsHeld(IOException e) => e.HResult is 11 or 35 or unchecked((int)0x80070020);

    private static int? ReadHolder(string path)
    {
        string? text = OperatingSystem.IsWindows() ? ReadBesideWriter(path) : Posix.ReadUnlocked(path);
        return int.TryParse(text?.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? id : null;
    }

    private static string? ReadBesideWriter(string path)
    {
        try
        {
            using var reader = new StreamReader(path, new FileStreamOptions { Share = FileShare.ReadWrite });
            return reader.ReadLine();
        }
        catch (IOException)
        {
            // The holder admits no readers. The message then lacks its id.
            return null;
        }
    }
}

/// <summary>Thrown when another process uses the data directory.</summary>
public sealed class DataDirectoryInUseException : IOException
{
    internal DataDirectoryInUseException(string directory, int? processId, Exception? inner)
        : base(
            $"The data directory {directory} is in use by "
                + $"{(processId is { } id ? "process " + id.ToString(CultureInfo.InvariantCulture) : "another process")}. "
                + "Two nodes must never share one: stop that process, or give this node a data directory of its own. Nothing was changed.",
            inner
        )
    {
        Directory = directory;
        ProcessId = processId;
    }

    internal string Directory { get; }

    /// <summary>Process that holds the lock; null: unknown.</summary>
    public int? ProcessId { get; }
}
