using Lattice.Core.Catalog;
using Lattice.Silo.Configuration;

namespace Lattice.Embedded.Hosting;

/// <summary>
/// Stores the last known cluster layout as <c>layout.json</c> in the data directory. <c>lattice config validate</c> compares the
/// configuration with it, even if the node is stopped. Nothing else reads it.
/// </summary>
internal static class ClusterLayoutFile
{
    private const string FileName = "layout.json";

    // 1,024 groups on nine nodes take less than a tenth of this.
    private const int MaxBytes = 4 << 20;

    /// <summary>Writes the file if the layout has changed.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static void Write(NodeSettings settings, SystemCatalog catalog)
    {
        string path = Path.Combine(settings.Storage.DataDirectory, FileName);
        byte[] content = catalog.Encode();
        if (!File.Exists(path) || !File.ReadAllBytes(path).AsSpan().SequenceEqual(content))
        {
            File.WriteAllBytes(path + ".tmp", content);
            File.Move(path + ".tmp", path, overwrite: true);
        }
    }

    /// <summary>Reads the file. Returns null if it is missing, or not readable by this user.</summary>
    public static SystemCatalog? TryRead(NodeSettings settings)
    {
        try
        {
            var file = new FileInfo(Path.Combine(settings.Storage.DataDirectory, FileName));
            return file is { Exists: true, Length: < MaxBytes } ? SystemCatalog.Decode(File.ReadAllBytes(file.FullName)) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CatalogFormatException)
        {
            // Only a warning depends on the file.
            return null;
        }
    }
}
