using System.Text;
using Lattice.Core.Disk;

namespace Lattice.Cli.Configuration;

/// <summary>Writes the file of <c>lattice config generate</c> in place, so that it keeps its owner, group and links.</summary>
internal static class GeneratedFile
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    // A connection string that is set, and not commented out. It may have a password.
    private const string ConnectionLine = "\nconnection = ";

    /// <summary>Replaces an existing file only with <paramref name="force"/>.</summary>
    /// <exception cref="CommandFailedException">The file exists, or cannot be written.</exception>
    public static void Write(string path, string text, bool force)
    {
        string folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
        DiskSync.CreateDirectory(folder);
        bool hasSecret = text.Contains(ConnectionLine, StringComparison.Ordinal);
        using FileStream file = Open(path, folder, force, hasSecret);
        if (hasSecret && file.CanSeek && file.Name != "/dev/null" && !OtherUsers.TryExclude(path))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"Every user could read the connection string in '{path}'. Nothing was written. Run 'chmod o= {path}' as its owner."
            );
        }

        string? copy = file is { CanSeek: true, Length: > 0 } ? KeepCopy(path, folder) : null;
        Store(file, text, copy);
        if (copy is not null)
        {
            File.Delete(copy);
        }
    }

    /// <summary>
    /// Saves the former content beside the file, or in the temporary folder if the user may write only the file itself. If that fails,
    /// the file is not changed.
    /// </summary>
    private static string KeepCopy(string path, string folder)
    {
        try
        {
            try
            {
                return CopyTo(folder, path);
            }
            catch (UnauthorizedAccessException)
            {
                return CopyTo(Path.GetTempPath(), path);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(ExitCodes.Negative, $"{path} cannot be replaced, and is unchanged. {e.Message}", e);
        }
    }

    private static string CopyTo(string folder, string path)
    {
        string copy = Path.Combine(folder, $"{Path.GetFileName(path)}.former-{Guid.NewGuid():N}");
        try
        {
            using var former = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            using var file = new FileStream(copy, OptionsFor(FileMode.CreateNew, OwnerOnly));
            former.CopyTo(file);
            Sync(file);
            return copy;
        }
        catch (IOException) when (File.Exists(copy))
        {
            File.Delete(copy);
            throw;
        }
    }

    private static FileStream Open(string path, string folder, bool force, bool hasSecret)
    {
        // A password may also be added later. If other users may not list the folder, they may not read the file either, even if the
        // folder's mode changes.
        bool isPrivate = !OperatingSystem.IsWindows() && !File.GetUnixFileMode(folder).HasFlag(UnixFileMode.OtherRead);
        UnixFileMode? mode = hasSecret || isPrivate ? OwnerOnly | UnixFileMode.GroupRead : null;
        try
        {
            return new FileStream(path, OptionsFor(force ? FileMode.OpenOrCreate : FileMode.CreateNew, mode));
        }
        catch (IOException) when (!force && File.Exists(path))
        {
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"'{path}' exists. Nothing was written. Use --force to replace it, or another path."
            );
        }
    }

    private static FileStreamOptions OptionsFor(FileMode creation, UnixFileMode? mode)
    {
        var options = new FileStreamOptions
        {
            Mode = creation,
            Access = FileAccess.Write,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = mode;
        }

        return options;
    }

    private static void Store(FileStream file, string text, string? copy)
    {
        try
        {
            if (file is { CanSeek: true, Length: > 0 })
            {
                file.SetLength(0);
            }

            file.Write(Encoding.UTF8.GetBytes(text));
            if (OperatingSystem.IsLinux())
            {
                FileOwner.TakeGroupOfFolder(file.Name);
            }

            // A pipe or a device, such as /dev/stdout, has nothing to sync.
            if (file.CanSeek && file.Name != "/dev/null")
            {
                Sync(file);
            }
        }
        catch (IOException e)
        {
            string former = copy is null ? "" : $" Its former content is in {copy}.";
            throw new CommandFailedException(
                ExitCodes.Negative,
                $"{file.Name} may be incomplete: {e.Message.TrimEnd('.')}. Remove the cause, and write it again with --force.{former}",
                e
            );
        }
    }

    private static void Sync(FileStream file)
    {
        DiskSync.SyncFile(file);
        DiskSync.SyncDirectory(Path.GetDirectoryName(file.Name)!);
    }
}
