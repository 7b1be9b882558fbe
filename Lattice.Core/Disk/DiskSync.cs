using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Lattice.Core.Disk;

/// <summary>
/// The only way to sync a file or directory; <c>BannedSymbols.txt</c> forbids the others. On Unix, .NET 10.0.12 reports every failed
/// sync as a success, and NFS reports a full volume only there.
/// </summary>
/// <remarks>Never repeat the failed sync of a file. The kernel has dropped its pages by then, and would report success.</remarks>
public static partial class DiskSync
{
    private const int Succeeded = 0;
    private const int Interrupted = 4;
    private const int InvalidArgument = 22;
    private const int UnknownControl = 25;
    private const int NotSupportedOnMac = 45;
    private const int NotSupportedOnLinux = 95;
    private const int FullSyncOnMac = 51;

    private static readonly Lazy<SyncCall> FSync = new(() => Find("fsync"));
    private static readonly Lazy<SyncCall> FDataSync = new(() => Find("fdatasync"));

    [UnmanagedFunctionPointer(CallingConvention.Cdecl, SetLastError = true)]
    private delegate int SyncCall(SafeFileHandle handle);

    private enum Scope
    {
        Data,
        File,
        Directory,
    }

    /// <summary>Checks the name that a finished file is going to get. The renaming would remove whatever has it.</summary>
    /// <exception cref="IOException">It is not that of a regular file.</exception>
    public static void RequireReplaceable(string path)
    {
        if (OperatingSystem.IsLinux() && Posix.IsIrregular(path))
        {
            throw new IOException($"{path} is a link, a folder, a device or a pipe, and is not replaced. Name a regular file.");
        }
    }

    /// <summary>Makes the content and the length of a file durable.</summary>
    /// <exception cref="DiskFailedException">The sync failed.</exception>
    internal static void SyncData(SafeFileHandle file, string path) => Sync(file, path, Scope.Data);

    /// <summary>Makes a file durable, with the stream's buffer, and with its mode and owner.</summary>
    /// <exception cref="IOException">The write or the sync failed.</exception>
    public static void SyncFile(FileStream file)
    {
        file.Flush();
        Sync(file.SafeFileHandle, file.Name, Scope.File);
    }

    /// <summary>Makes the names in a directory durable. Does nothing on Windows, where .NET cannot open a directory.</summary>
    /// <exception cref="IOException">The directory cannot be opened, or the sync failed.</exception>
    public static void SyncDirectory(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            using SafeFileHandle directory = Posix.OpenDirectory(path);
            Sync(directory, path, Scope.Directory);
        }
    }

    /// <summary>Creates a directory and its missing parents, and makes their names durable.</summary>
    /// <param name="mode">Permissions of the new directories on Unix; null: the default.</param>
    /// <exception cref="IOException">A directory cannot be created, or a sync failed.</exception>
    public static void CreateDirectory(string path, UnixFileMode? mode = null)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Directory.Exists(full))
        {
            return;
        }

        if (new FileInfo(full).LinkTarget is { } target)
        {
            throw new IOException($"{full} is a link to {target}, which is not a directory. Mount its volume, or create it.");
        }

        // A new directory is durable once its parent is synced, so each new level is created and synced separately.
        string parent = Path.GetDirectoryName(full) ?? throw new DirectoryNotFoundException($"The volume {full} does not exist.");
        CreateDirectory(parent, mode);
        DirectoryInfo created =
            mode is null || OperatingSystem.IsWindows() ? Directory.CreateDirectory(full) : Directory.CreateDirectory(full, mode.Value);
        try
        {
            SyncDirectory(parent);
        }
        catch (IOException) when (!created.EnumerateFileSystemInfos().Any())
        {
            // The next attempt would find the directory, and take it for durable.
            created.Delete();
            throw;
        }
    }

    private static void Sync(SafeFileHandle handle, string path, Scope scope)
    {
        int error = OperatingSystem.IsWindows() ? CallWindows(handle) : CallUnix(handle, scope);

        if (error == Succeeded)
        {
            return;
        }

        // Some network file systems cannot sync directories. They make changes of names durable at once.
        if (scope == Scope.Directory && IsUnsupported(error))
        {
            return;
        }

        string advice = IsUnsupported(error)
            ? "Its file system cannot make a file durable. Use another volume."
            : "Check the free space of the volume, the disk and the kernel log.";
        throw new DiskFailedException($"Syncing {path} failed: {Marshal.GetPInvokeErrorMessage(error).TrimEnd('.')}. {advice}");
    }

    private static bool IsUnsupported(int error) =>
        !OperatingSystem.IsWindows()
        && (error == InvalidArgument || error == (OperatingSystem.IsMacOS() ? NotSupportedOnMac : NotSupportedOnLinux));

    private static int CallWindows(SafeFileHandle handle) => FlushFileBuffers(handle) ? Succeeded : Marshal.GetLastPInvokeError();

    private static int CallUnix(SafeFileHandle handle, Scope scope)
    {
        int error;
        do
        {
            error = OperatingSystem.IsMacOS() ? CallMac(handle) : CallLinux(handle, scope);
        } while (error == Interrupted);

        return error;
    }

    private static int CallLinux(SafeFileHandle handle, Scope scope) =>
        ErrorOf(scope == Scope.Data ? FDataSync.Value(handle) : FSync.Value(handle));

    /// <summary>On macOS, <c>fsync</c> leaves the data in the drive's cache. Only network volumes offer nothing better.</summary>
    private static int CallMac(SafeFileHandle handle)
    {
        int error = ErrorOf(FControl(handle, FullSyncOnMac));
        bool lacksFullSync = error is NotSupportedOnMac or UnknownControl or InvalidArgument;
        return lacksFullSync ? ErrorOf(FSync.Value(handle)) : error;
    }

    private static int ErrorOf(int result) => result == -1 ? Marshal.GetLastPInvokeError() : Succeeded;

    // Finds a function as a C program does. An import from "libc" would bypass preloaded libraries, which inject faults in tests.
    private static SyncCall Find(string name) =>
        Marshal.GetDelegateForFunctionPointer<SyncCall>(NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), name));

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FControl(SafeFileHandle handle, int command);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool FlushFileBuffers(SafeFileHandle handle);
}
