using Lattice.Archive.Backups;
using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Node.LifeCycle;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Tests;

/// <summary>Mistakes about the data directory are found before a restore or a start acts on them.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private readonly TestFolder _data = new();

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData("node-1/identity", "node-1")]
    [InlineData("notes.txt", "notes.txt")]
    public void A_restore_does_not_move_a_folder_aside_that_is_not_the_data_of_a_node(string file, string named)
    {
        Create(file);

        var refusal = Assert.Throws<RestoreException>(() => Check(BackupSpaceTests.Manifest, force: true));

        Assert.Contains($"is not the data directory of a node: it contains {named}.", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("identity.tmp")]
    [InlineData("wal/1.wal")]
    [InlineData("snapshots/latest.snap")]
    public void A_restore_replaces_what_is_left_of_a_node(string file)
    {
        Create(file);
        Create("notes.txt");

        Assert.Null(Record.Exception(() => Check(BackupSpaceTests.Manifest, force: false)));
    }

    [Fact]
    public void The_backup_of_another_cluster_is_not_offered_as_that_of_another_node()
    {
        var own = new NodeIdentity
        {
            Node = 1,
            Incarnation = 1,
            ClusterId = 7,
            ClusterName = "lattice",
        };
        own.Save(new PhysicalDisk(), _data.Path);

        var refusal = Assert.Throws<RestoreException>(() => Check(BackupSpaceTests.Manifest with { Node = 2 }, force: false));

        Assert.Contains("belongs to another one with the same name", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data")]
    [InlineData("~/lattice")]
    [InlineData("${DATA}/lattice")]
    public void A_path_that_depends_on_the_current_directory_gets_a_warning(string path)
    {
        Assert.Empty(Read(_data.Path).Warnings);
        Assert.StartsWith($"storage.data_dir: \"{path}\" depends on", Assert.Single(Read(path).Warnings), StringComparison.Ordinal);
    }

    private static SettingsResult Read(string dataDirectory)
    {
        var paths = new LatticePaths("/");
        string generated = SettingsTemplate.Generate(1, SettingsTemplate.DefaultPeers(1), membership: null, paths);
        string text = generated.Replace("\n[storage]", $"\n[storage]\ndata_dir = '{dataDirectory}'", StringComparison.Ordinal);
        return SettingsFile.Parse(text, "node1.toml", node: 1, paths);
    }

    private void Check(BackupManifest manifest, bool force)
    {
        var checks = new RestoreChecks(Read(_data.Path).Settings!, new PhysicalDisk(), new RestoreOptions("a test") { Force = force });
        checks.RequireFit(manifest, "backup.tar.gz");
    }

    private void Create(string file)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_data.File(file))!);
        File.WriteAllText(_data.File(file), "content");
    }
}
