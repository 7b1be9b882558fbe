using Lattice.Archive.Backups;
using Lattice.Core.Snapshots;

namespace Lattice.Cli.Tests;

public sealed class WrittenBackupTests
{
    [Theory]
    [InlineData("mkfifo")]
    [InlineData("ln -s /dev/null")]
    [Full(Part.Linux)]
    public void A_backup_replaces_only_a_regular_file(string create)
    {
        using var folder = new TestFolder();
        using var creation = System.Diagnostics.Process.Start("env", [.. create.Split(' '), folder.File("name")]);
        creation.WaitForExit();

        IOException refused = Assert.Throws<IOException>(() => new PartialFile(folder.File("name")));

        Assert.Contains("Name a regular file", refused.Message, StringComparison.Ordinal);
        Assert.Single(Directory.GetFileSystemEntries(folder.Path));
    }

    // Another process changes the open file, which Windows forbids.
    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public void The_check_after_writing_finds_a_byte_that_the_disk_has_changed()
    {
        using var folder = new TestFolder();
        using var output = new PartialFile(folder.File("node1.tar.gz"));
        using var backup = new BackupWriter(output, BackupSpaceTests.Manifest);
        new SnapshotFileBuilder(new SnapshotFileInfo(1, 0, 1, 0x15e7e8ffd0660132, "in the snapshot"), backup.Append).Finish();
        BackupFile written = backup.Finish();
        BackupReader.VerifyWritten(written, backup);

        using var change = System.Diagnostics.Process.Start("sed", ["-i", "s/in the snapshot/IN the snapshot/", output.PartialPath]);
        change.WaitForExit();

        Assert.Throws<BackupDamagedException>(() => BackupReader.VerifyWritten(written, backup));
    }
}
