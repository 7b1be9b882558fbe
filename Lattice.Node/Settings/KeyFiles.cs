using Lattice.Archive.Format;

namespace Lattice.Node.Settings;

/// <summary>Checks the <c>key_file</c> of a table.</summary>
internal static class KeyFiles
{
    public static IEnumerable<string> Missing(string table, string[] files) =>
        files.Where(file => !File.Exists(file)).Select(file => $"{table}.key_file: {file} does not exist on this machine.");

    public static string[] Errors(string table, string[] files)
    {
        try
        {
            Array.ForEach(Array.FindAll(files, File.Exists), file => ArchiveKeys.Load(file));
            return [];
        }
        catch (IOException e)
        {
            return [$"{table}.key_file: {e.Message}"];
        }
    }
}
