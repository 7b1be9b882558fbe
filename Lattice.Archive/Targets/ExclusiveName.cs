using System.Runtime.InteropServices;

namespace Lattice.Archive.Targets;

/// <summary>Gives a file a name that must be free. On Unix, <c>File.Move</c> checks that in a step of its own.</summary>
public static partial class ExclusiveName
{
    private const int Exists = 17;

    /// <summary>Returns false if the name is in use. The file may keep its former name too.</summary>
    public static bool TryGive(string file, string name)
    {
        if (!OperatingSystem.IsWindows())
        {
            if (Link(file, name) == 0)
            {
                return true;
            }

            int error = Marshal.GetLastPInvokeError();
            return error == Exists
                ? false
                : throw new IOException(
                    $"{name} cannot be created: {Marshal.GetPInvokeErrorMessage(error)}. Its file system needs free space and hard links."
                );
        }

        try
        {
            File.Move(file, name);
            return true;
        }
        catch (IOException) when (File.Exists(name))
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "link", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Link(string existing, string name);
}
