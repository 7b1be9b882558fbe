using System.Formats.Tar;
using System.IO.Compression;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>The committed files of former releases.</summary>
internal static class ReleasedFiles
{
    public static string Folder { get; } = Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Released");

    public static void Pack(string file, string folder, params string[] entries) =>
        ProcessResult.OfTool("tar", ["--sort=name", "--owner=0", "--group=0", "-czf", file, "-C", folder, .. entries]).AssertSucceeded();

    public static void Unpack(string file, string folder)
    {
        using var packed = new GZipStream(File.OpenRead(file), CompressionMode.Decompress);
        TarFile.ExtractToDirectory(packed, Directory.CreateDirectory(folder).FullName, overwriteFiles: false);
    }
}
