using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Lattice.Core.Disk;

/// <summary>System calls that .NET does not offer, and their error numbers.</summary>
internal static partial class Posix
{
    private const int Interrupted = 4;
    private const int InputOutput = 5;
    private const int NoMemory = 12;
    private const int TooManyFilesInSystem = 23;
    private const int TooManyFiles = 24;
    private const int NoSpace = 28;
    private const int ReadOnlyFileSystem = 30;
    private const int NotSupported = 95;
    private const int QuotaLinux = 122;
    private const int QuotaMac = 69;
    private const int InvalidArgument = 22;
    private const int ReadOnlyFlag = 0;
    private const int WriteOnlyFlag = 1;
    private const int CloseOnExecutionFlag = 0x80000;
    private const int WouldBlockLinux = 11;
    private const int WouldBlockMac = 35;
    private const int LockExclusive = 2;
    private const int LockNonBlocking = 4;
    private const int NotImplemented = 38;
    private const int CurrentDirectory = -100;
    private const int DoNotNeed = 4;
    private const uint ExchangeNames = 2;

    // struct statx: 256 bytes, stx_uid at offset 20, followed by stx_gid. The mask requests both.
    private const int StatxSize = 256;
    private const int StatxUser = 20;
    private const uint StatxOwner = 0x8 | 0x10;

    // stx_mode is at offset 28, and its upper four bits are the type.
    private const int StatxMode = 28;
    private const uint StatxType = 0x1;
    private const int RegularFile = 8;
    private const int DoNotFollowLink = 0x100;

    public static bool IsFull(int error) => error is NoSpace or QuotaLinux || (error == QuotaMac && OperatingSystem.IsMacOS());

    public static bool IsFailure(int error) => error is InputOutput;

    public static bool IsReadOnly(int error) => error is ReadOnlyFileSystem;

    /// <summary>Whether a call failed because a system resource ran out, and may succeed later.</summary>
    public static bool IsShortage(int error) => error is Interrupted or NoMemory or TooManyFilesInSystem or TooManyFiles;

    /// <summary>Whether the file system does not support the call.</summary>
    public static bool IsRefused(int error) => error is InvalidArgument or NotSupported;

    public static string DiskFullMessage(string path) => $"The disk is full: no free space to write {path}.";

    /// <summary>Opens an open file again, for direct I/O (<c>O_DIRECT</c>); null if that is not possible.</summary>
    public static SafeFileHandle? OpenDirect(SafeFileHandle file)
    {
        // The value of O_DIRECT depends on the processor architecture.
        int direct = RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 0x4000,
            Architecture.Arm64 => 0x10000,
            _ => 0,
        };
        string path = $"/proc/self/fd/{file.DangerousGetHandle()}";
        if (!OperatingSystem.IsLinux() || direct == 0 || FailsDirectWrites(path))
        {
            return null;
        }

        int descriptor = OpenPath(path, WriteOnlyFlag | CloseOnExecutionFlag | direct);
        return descriptor < 0 ? null : new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>
    /// Whether direct I/O is unsafe, because the file is on btrfs. During direct writes, a read through the page cache can make the
    /// next sync fail on Linux before 6.14, although no data is lost. The node would take that for a failed disk. Later versions
    /// write through the page cache in any case.
    /// </summary>
    private static bool FailsDirectWrites(string path)
    {
        try
        {
            return string.Equals(new DriveInfo(path).DriveFormat, "btrfs", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // In some containers the file system cannot be determined.
            return false;
        }
    }

    /// <summary>Calls <c>posix_fallocate</c>. Does nothing if the file system does not support it.</summary>
    public static void Allocate(SafeFileHandle handle, string path, long offset, long length)
    {
        int error;
        do
        {
            error = FAllocate(handle, offset, length);
        } while (error == Interrupted);

        if (error is 0 or NotSupported or InvalidArgument)
        {
            return;
        }

        throw IsFull(error)
            ? new DiskFullException(DiskFullMessage(path))
            : new DiskFailedException($"Reserving {length} bytes for {path} failed: {Marshal.GetPInvokeErrorMessage(error)}.");
    }

    /// <summary>Advises the system to drop the clean pages of a file from the page cache. The system may ignore it.</summary>
    public static void ForgetCached(SafeFileHandle handle) => _ = FAdvise(handle, 0, 0, DoNotNeed);

    public static SafeFileHandle OpenDirectory(string path)
    {
        int descriptor = OpenPath(path, ReadOnlyFlag);
        if (descriptor < 0)
        {
            throw new IOException(
                $"The directory {path} cannot be opened: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}."
            );
        }

        return new SafeFileHandle(descriptor, ownsHandle: true);
    }

    /// <summary>Takes the exclusive <c>flock</c> of an open file; false if it is held elsewhere.</summary>
    public static bool TryLock(SafeFileHandle handle)
    {
        if (OperatingSystem.IsWindows())
        {
            return true;
        }

        return FLock(handle, LockExclusive | LockNonBlocking) == 0
            || Marshal.GetLastPInvokeError() is not (WouldBlockLinux or WouldBlockMac);
    }

    /// <summary>Reads the first 64 bytes of a file regardless of locks; null if it cannot be opened.</summary>
    public static string? ReadUnlocked(string path)
    {
        int descriptor = OpenPath(path, ReadOnlyFlag);
        if (descriptor < 0)
        {
            return null;
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        byte[] buffer = new byte[64];
        int count = RandomAccess.Read(handle, buffer, 0);
        return Encoding.ASCII.GetString(buffer, 0, count);
    }

    /// <summary>Creates a hard link.</summary>
    public static void Link(string existing, string name)
    {
        if (LinkPath(existing, name) != 0)
        {
            throw new IOException(
                $"The hard link {name} to {existing} could not be created: "
                    + $"error {Marshal.GetLastPInvokeError()} ({Marshal.GetLastPInvokeErrorMessage()})."
            );
        }
    }

    /// <summary>Niceness of the calling thread.</summary>
    public static int Niceness() => GetPriority(which: 0, who: 0);

    /// <summary>Sets the niceness of the calling thread; on Linux each thread has its own. Has no effect without permission.</summary>
    public static void SetNiceness(int niceness) => _ = SetPriority(which: 0, who: 0, niceness);

    /// <summary>
    /// Exchanges the names of two files or directories on one volume atomically; false if the file system does not support it.
    /// </summary>
    /// <exception cref="IOException">The exchange failed for another reason.</exception>
    public static bool TryExchange(string one, string other)
    {
        if (RenameAt(CurrentDirectory, one, CurrentDirectory, other, ExchangeNames) == 0)
        {
            return true;
        }

        int error = Marshal.GetLastPInvokeError();
        return error is InvalidArgument or NotImplemented
            ? false
            : throw new IOException($"The names of {one} and {other} could not be exchanged: {Marshal.GetPInvokeErrorMessage(error)}.");
    }

    public static (uint User, uint Group) OwnerOf(string path)
    {
        Span<byte> answer = stackalloc byte[StatxSize];
        return StatX(CurrentDirectory, path, flags: 0, StatxOwner, ref MemoryMarshal.GetReference(answer)) == 0
            ? (MemoryMarshal.Read<uint>(answer[StatxUser..]), MemoryMarshal.Read<uint>(answer[(StatxUser + sizeof(uint))..]))
            : throw new IOException(
                $"The owner of {path} could not be read: {Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError())}."
            );
    }

    /// <summary>Whether the name exists, and is something else than a regular file.</summary>
    public static bool IsIrregular(string path)
    {
        Span<byte> answer = stackalloc byte[StatxSize];
        return StatX(CurrentDirectory, path, DoNotFollowLink, StatxType, ref MemoryMarshal.GetReference(answer)) == 0
            && MemoryMarshal.Read<ushort>(answer[StatxMode..]) >> 12 != RegularFile;
    }

    /// <summary>Sets owner and group of a file. Has no effect without permission.</summary>
    public static void SetOwner(string path, uint user, uint group) => _ = LChown(path, user, group);

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatX(int directory, string path, int flags, uint mask, ref byte answer);

    [LibraryImport("libc", EntryPoint = "lchown", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LChown(string path, uint user, uint group);

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetPriority(int which, uint who);

    [LibraryImport("libc", EntryPoint = "setpriority", SetLastError = true)]
    private static partial int SetPriority(int which, uint who, int priority);

    [LibraryImport("libc", EntryPoint = "renameat2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RenameAt(int fromDirectory, string from, int toDirectory, string to, uint flags);

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LinkPath(string existing, string name);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int FLock(SafeFileHandle handle, int operation);

    [LibraryImport("libc", EntryPoint = "posix_fallocate")]
    private static partial int FAllocate(SafeFileHandle handle, long offset, long length);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int FAdvise(SafeFileHandle handle, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenPath(string path, int flags);
}
