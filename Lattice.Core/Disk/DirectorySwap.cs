namespace Lattice.Core.Disk;

/// <summary>Replaces a directory with a prepared one.</summary>
public static class DirectorySwap
{
    /// <summary>
    /// Renames <paramref name="prepared"/> to <paramref name="target"/>, and keeps the former target. The caller syncs the parent
    /// directory. The swap is atomic on file systems that can exchange names. On others, the target may be
    /// missing after a crash.
    /// </summary>
    /// <returns>
    /// Path of the former target: <paramref name="aside"/>, or <paramref name="prepared"/> if it could not be renamed. Null: there
    /// was none.
    /// </returns>
    /// <exception cref="IOException">The swap failed and the target is unchanged.</exception>
    public static string? Replace(IDirectories directories, string prepared, string target, string aside)
    {
        if (!directories.Exists(target))
        {
            directories.Move(prepared, target);
            return null;
        }

        if (directories.TryExchange(prepared, target))
        {
            return TryMove(directories, prepared, aside) ? aside : prepared;
        }

        directories.Move(target, aside);
        try
        {
            directories.Move(prepared, target);
            return aside;
        }
        catch (IOException)
        {
            directories.Move(aside, target);
            throw;
        }
    }

    private static bool TryMove(IDirectories directories, string from, string to)
    {
        try
        {
            directories.Move(from, to);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
