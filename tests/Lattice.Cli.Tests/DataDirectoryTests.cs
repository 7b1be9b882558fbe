using Lattice.Archive.Backups;
using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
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
    [InlineData("state.txt", "state.txt")]
    [InlineData("identity.pem", "identity.pem")]
    public void A_restore_does_not_move_a_folder_aside_that_is_not_the_data_of_a_node(string file, string named)
    {
        Create(file);

        var refusal = Assert.Throws<RestoreException>(CheckDirectory);

        Assert.Contains($"is not the data directory of a node: it contains {named}.", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_restore_does_not_move_the_parent_of_a_node_aside_that_also_has_a_folder_for_snapshots()
    {
        Create("node-2/identity");
        Create("snapshots/monday.snap");

        var refusal = Assert.Throws<RestoreException>(CheckDirectory);

        Assert.Contains("is not the data directory of a node: it contains node-2", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_refused_restore_leaves_no_file_in_a_foreign_folder()
    {
        Create("backup.tar.gz");
        NodeSettings settings = Read(_data.Path).Settings!;
        var backup = BackupFile.At(_data.File("backup.tar.gz"));

        Assert.Throws<RestoreException>(() =>
            NodeLifeCycle.OfStoppedNode(settings).Restore(backup, new RestoreOptions("a test"), progress: null, CancellationToken.None)
        );

        Assert.Equal([_data.File("backup.tar.gz")], Directory.GetFileSystemEntries(_data.Path));
    }

    [Fact]
    public async Task A_start_without_free_space_names_the_data_that_was_kept_after_a_divergence()
    {
        string kept = Path.Combine(_data.Path, "divergence", "20260101T000000");
        Directory.CreateDirectory(kept);
        await File.WriteAllBytesAsync(Path.Combine(kept, "data"), new byte[2 << 20]);
        await using var lifeCycle = NodeLifeCycle.OfStoppedNode(Read(_data.Path).Settings!);

        var refusal = await Assert.ThrowsAsync<DiskFullException>(() => lifeCycle.OpenAsync(new FullVolume()));

        Assert.Contains("Node 1 cannot start without free space.", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(kept, refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("resume", refusal.Message, StringComparison.Ordinal);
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

        Assert.Null(Record.Exception(CheckDirectory));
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

        var refusal = Assert.Throws<RestoreException>(() => Check(BackupSpaceTests.Manifest with { Node = 2 }));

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

    private void CheckDirectory() => NodeRestore.ThrowIfNotReplaceable(Read(_data.Path).Settings!, new PhysicalDisk());

    private void Check(BackupManifest manifest)
    {
        var checks = new RestoreChecks(Read(_data.Path).Settings!, new PhysicalDisk(), new RestoreOptions("a test"));
        checks.RequireFit(manifest, "backup.tar.gz");
    }

    private void Create(string file)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_data.File(file))!);
        File.WriteAllText(_data.File(file), "content");
    }

    /// <summary>Fails at the first step of opening the replicas.</summary>
    private sealed class FullVolume : INodeEquipment
    {
        public ReplicaHostOptions Options => throw Full();

        public IPeerConnector Peers => throw new NotSupportedException();

        public IStateEngine OpenEngine() => throw Full();

        public ReplicaHostDevices DevicesWith(Lazy<IStateEngine> engine) => throw Full();

        private static DiskFullException Full() => new(Posix.DiskFullMessage("wal/1.wal"));
    }
}
