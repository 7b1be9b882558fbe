using System.IO.Compression;
using Lattice.Archive.Backups;
using Lattice.Core.Snapshots;
using Lattice.TestSupport;

namespace Lattice.Fuzzing.Targets;

/// <summary>A backup file. An input is its tar file without gzip, whose checksum no mutation would get right.</summary>
internal sealed class TarTarget : IFuzzTarget
{
    private const ulong ClusterId = 0x15e7e8ffd0660132;

    public IEnumerable<byte[]> Examples()
    {
        var manifest = new BackupManifest
        {
            Format = BackupManifest.CurrentFormat,
            Node = 1,
            Cluster = "lattice",
            ClusterId = $"{ClusterId:x16}",
            LatticeVersion = "0.5.0",
            TakenAt = DateTimeOffset.UnixEpoch,
            Snapshot = "snapshot-1.snap",
            Groups = [new BackupManifestGroup(Group: 1, AppliedIndex: 5, Term: 1, Confirmed: true)],
            MissingGroups = [2],
        };
        using var folder = new TestFolder();
        using var output = new PartialFile(folder.File("backup.tar.gz"));
        using var writer = new BackupWriter(output, manifest);
        new SnapshotFileBuilder(new SnapshotFileInfo(1, 0, manifest.Node, ClusterId, manifest.Cluster), writer.Append).Finish();

        using var unpacked = new GZipStream(writer.Finish().Open(), CompressionMode.Decompress);
        using var tar = new MemoryStream();
        unpacked.CopyTo(tar);
        return [tar.ToArray()];
    }

    public bool Check(byte[] input)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.NoCompression))
        {
            gzip.Write(input);
        }

        var backup = new BackupFile("the input", () => new MemoryStream(packed.ToArray()));
        Parsing.Accepts<BackupDamagedException>(() => BackupReader.PeekManifest(backup));
        return Parsing.Accepts<BackupDamagedException>(() => BackupReader.Verify(backup));
    }
}
