using System.Globalization;
using System.Runtime.InteropServices;
using Lattice.Archive.Targets;
using Lattice.Core.Disk;

namespace Lattice.Cli;

/// <summary>
/// Runs a node from a copy of the published file in a cache folder. Linux does not allow writes to a running executable ("Text
/// file busy"). Without the copy, operators could not replace the file while nodes of this machine run it.
/// </summary>
internal static partial class ExecutableCopy
{
    /// <summary>
    /// Environment variable with the systemd unit's <c>CacheDirectory</c>. If it is set but empty, the node runs from the
    /// original file, as in a container whose image never changes.
    /// </summary>
    private const string CacheVariable = "CACHE_DIRECTORY";

    private const string Prefix = "lattice-";

    /// <summary>
    /// Replaces this process by the copy, with the same process id and arguments. Returns if this process is the copy, if it is
    /// not a single-file build, or if the folder is not writable. The node then runs from the present file.
    /// </summary>
    public static void RunFromCopy(string[] arguments)
    {
        string self = Environment.ProcessPath ?? "";
        if (!OperatingSystem.IsLinux() || !IsOneFile(self) || FindFolder() is not { } folder || Path.GetDirectoryName(self) == folder)
        {
            return;
        }

        if (Prepare(self, folder) is not { } copy)
        {
            return;
        }

        RemoveDiagnosticSocket();

        // Process lists still show the original path.
        _ = Execute(copy, [self, .. arguments, null]);
    }

    [LibraryImport("libc", EntryPoint = "execv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] arguments);

    /// <summary>
    /// Deletes the diagnostic socket of this process (for <c>dotnet-trace</c>, <c>dotnet-counters</c> and <c>dotnet-dump</c>).
    /// Its name contains the process id and start time, which do not change. The new runtime does not listen if the name is
    /// taken.
    /// </summary>
    private static void RemoveDiagnosticSocket()
    {
        try
        {
            foreach (
                string socket in Directory.GetFiles(
                    Path.GetTempPath(),
                    string.Create(CultureInfo.InvariantCulture, $"dotnet-diagnostic-{Environment.ProcessId}-*-socket")
                )
            )
            {
                File.Delete(socket);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The node works without diagnostics.
        }
    }

    /// <summary>
    /// Whether this is a published single file. Otherwise the executable only loads <c>lattice.dll</c>: from its own folder, or, as a
    /// .NET tool, from that of the package.
    /// </summary>
    private static bool IsOneFile(string self) => self.Length > 0 && !File.Exists(Path.Combine(AppContext.BaseDirectory, "lattice.dll"));

    /// <summary>Returns the service's cache folder, or that of the user.</summary>
    private static string? FindFolder()
    {
        if (Environment.GetEnvironmentVariable(CacheVariable) is { } given)
        {
            return given.Length > 0 ? given.Split(':')[0] : null;
        }

        string home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        return Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } caches ? Path.Combine(caches, "lattice")
            : home.Length > 0 ? Path.Combine(home, ".cache", "lattice")
            : null;
    }

    private static string? Prepare(string self, string folder)
    {
        try
        {
            var source = new FileInfo(self);
            string name = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{source.LastWriteTimeUtc.Ticks:x}-{source.Length:x}");
            string copy = Path.Combine(folder, name);
            if (!File.Exists(copy))
            {
                Directory.CreateDirectory(folder);

                Copy(self, copy);
            }

            RemoveOthers(folder, name);
            return copy;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder is read-only or full, has no hard links, or belongs to another user.
            return null;
        }
    }

    /// <summary>
    /// Copies the file and names it atomically. Several nodes may start at once, and the machine may fail: a file with the final
    /// name is always complete. It is never replaced, because <see cref="RemoveOthers"/> would not see who runs the former one.
    /// </summary>
    private static void Copy(string self, string copy)
    {
        string unfinished = string.Create(CultureInfo.InvariantCulture, $"{copy}.{Environment.ProcessId}");
        try
        {
            File.Copy(self, unfinished, overwrite: true);
            using (FileStream written = File.OpenRead(unfinished))
            {
                DiskSync.SyncFile(written);
            }

            _ = ExclusiveName.TryGive(unfinished, copy);
        }
        finally
        {
            File.Delete(unfinished);
        }
    }

    /// <summary>Deletes copies of other versions that no node of this machine runs.</summary>
    private static void RemoveOthers(string folder, string name)
    {
        IEnumerable<string> copies = Directory.GetFiles(folder, $"{Prefix}*");
        foreach (string other in copies.Where(f => !Path.GetFileName(f).StartsWith(name, StringComparison.Ordinal)))
        {
            try
            {
                // Fails for a running executable.
                File.OpenHandle(other, FileMode.Open, FileAccess.Write).Dispose();
                File.Delete(other);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The next start tries again.
            }
        }
    }
}
