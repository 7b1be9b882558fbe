using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Lattice.Archive.Backups;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

public sealed class BackupSpaceTests : IDisposable
{
    private readonly TestFolder _folder = new();

    internal static BackupManifest Manifest { get; } =
        new()
        {
            Format = BackupManifest.CurrentFormat,
            Node = 1,
            Cluster = "lattice",
            ClusterId = "15e7e8ffd0660132",
            LatticeVersion = "0.1.0",
            TakenAt = DateTimeOffset.UnixEpoch,
            Snapshot = "snapshot-1.snap",
            Groups = [],
        };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_backup_that_would_not_fit_when_unpacked_is_refused_before_writing()
    {
        const int Unpacked = 4 << 20;
        string archive = Path.Combine(_folder.Path, "node1.tar.gz");
        Write(archive, new byte[Unpacked]);
        Assert.InRange(new FileInfo(archive).Length, 1, Unpacked / 10);

        IOException refused = Assert.Throws<IOException>(() =>
            BackupReader.Extract(BackupFile.At(archive), _ => Assert.Fail("A part was written."), free: Unpacked - 1)
        );

        Assert.Contains("has 4194304 bytes when it is unpacked, but only 4194303 are free", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_interrupted_restore_leaves_no_directory()
    {
        string archive = Path.Combine(_folder.Path, "node1.tar.gz");
        Write(archive, new byte[1 << 20]);
        var paths = new LatticePaths(_folder.Path);
        string generated = SettingsTemplate.Generate(1, SettingsTemplate.DefaultPeers(1), membership: null, paths);
        NodeSettings settings = SettingsFile.Parse(generated, "node1.toml", node: 1, paths).Settings!;
        var cancelled = new CancellationToken(canceled: true);

        Assert.Throws<OperationCanceledException>(() =>
            NodeLifeCycle.OfStoppedNode(settings).Restore(BackupFile.At(archive), new RestoreOptions("a test"), progress: null, cancelled)
        );

        Assert.Empty(Directory.GetFileSystemEntries(Path.GetDirectoryName(settings.Storage.DataDirectory)!));
    }

    private static void Write(string archive, byte[] snapshot)
    {
        using var tar = new TarWriter(new GZipStream(File.Create(archive), CompressionLevel.Fastest));
        foreach (
            (string name, byte[] content) in new[]
            {
                (BackupWriter.ManifestName, JsonSerializer.SerializeToUtf8Bytes(Manifest, ManifestJson.Indented.BackupManifest)),
                (Manifest.Snapshot, snapshot),
            }
        )
        {
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content) });
        }
    }
}
