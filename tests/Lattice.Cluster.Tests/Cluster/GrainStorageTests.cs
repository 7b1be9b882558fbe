using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Cluster.Tests.Membership;
using Lattice.Core.Catalog;
using Lattice.Embedded.Membership;
using Lattice.Grains;
using Lattice.Silo.Configuration;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class GrainStorageTests
{
    private static readonly GrainId Id = GrainId.Create("kind", "key");

    [Fact]
    public async Task State_stored_by_one_node_is_read_by_another_and_is_JSON_in_the_database()
    {
        await using var cluster = new InProcessCluster(nodes: 2, InProcessCluster.Sqlite);
        await cluster.StartAsync();

        await StorageOf(cluster[1]).WriteStateAsync("note", Id, new GrainState<Note>(new Note { Text = "kept" }));
        var read = new GrainState<Note>();
        await StorageOf(cluster[2]).ReadStateAsync("note", Id, read);

        Assert.Equal("kept", read.State!.Text);
        await using var connection = new SqliteConnection($"Data Source={cluster.MembershipFile};Pooling=false");
        await connection.OpenAsync();
        await using SqliteCommand command = connection.CreateCommand();
        command.CommandText = "SELECT CAST(PayloadBinary AS TEXT) FROM OrleansStorage WHERE GrainIdExtensionString = 'key';";
        Assert.Equal("{\"text\":\"kept\"}", await command.ExecuteScalarAsync());
    }

    [Fact]
    public async Task Without_a_database_state_is_kept_in_the_system_group()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();

        Assert.IsType<SystemGrainStorage>(StorageOf(cluster[1]));
    }

    [Fact]
    public async Task Reads_and_writes_continue_while_grain_storage_is_unavailable()
    {
        await using var cluster = new InProcessCluster(database: InProcessCluster.Sqlite);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await using var load = new Writers(client, 4);
        await load.UntilMoreAsync(50);

        // Replaces the file by a folder, so that it can be neither opened nor recreated.
        foreach (string file in Directory.GetFiles(Path.GetDirectoryName(cluster.MembershipFile)!))
        {
            File.Delete(file);
        }

        Directory.CreateDirectory(cluster.MembershipFile);

        await Assert.ThrowsAnyAsync<Exception>(() =>
            StorageOf(cluster[1]).WriteStateAsync("note", Id, new GrainState<Note>(new Note { Text = "lost" }))
        );
        await load.UntilMoreAsync(200);
        await load.VerifyAsync();
    }

    [Fact]
    public async Task State_is_kept_in_the_system_group_for_all_nodes()
    {
        await using var cluster = new InProcessCluster(nodes: 2);
        await cluster.StartAsync();
        SystemGrainStorage one = ActivatorUtilities.CreateInstance<SystemGrainStorage>(cluster[1].Services);
        SystemGrainStorage two = ActivatorUtilities.CreateInstance<SystemGrainStorage>(cluster[2].Services);
        var written = new GrainState<Note>(new Note { Text = "first" });
        await one.WriteStateAsync("note", Id, written);
        written.State = new Note { Text = new string('x', 2 << 20) };
        await one.WriteStateAsync("note", Id, written);

        var read = new GrainState<Note>();
        await two.ReadStateAsync("note", Id, read);
        Assert.Equal((written.State.Text, written.ETag, true), (read.State!.Text, read.ETag, read.RecordExists));

        await two.ClearStateAsync("note", Id, read);
        await Assert.ThrowsAsync<InconsistentStateException>(() => one.WriteStateAsync("note", Id, written));
        await one.ReadStateAsync("note", Id, written);
        Assert.Equal(("", null, false), (written.State.Text, written.ETag, written.RecordExists));
        await one.WriteStateAsync("note", Id, written);
    }

    [Fact]
    public async Task Writes_to_the_system_group_succeed_while_its_leader_changes()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        IGrainStorage storage = ActivatorUtilities.CreateInstance<SystemGrainStorage>(cluster[1].Services);
        using var end = new CancellationTokenSource();
        Task[] writers =
        [
            .. Enumerable.Range(0, 16).Select(i => Task.Run(() => WriteAndClearAsync(storage, GrainId.Create("kind", $"{i}"), end.Token))),
        ];

        for (int changes = 0; changes < 10; changes++)
        {
            await cluster.ChangeLeaderAsync(SystemCatalog.Group);
        }

        await end.CancelAsync();
        await Task.WhenAll(writers);
    }

    private static async Task WriteAndClearAsync(IGrainStorage storage, GrainId id, CancellationToken end)
    {
        var state = new GrainState<Note>(new Note());
        for (int i = 0; !end.IsCancellationRequested; i++)
        {
            state.State = new Note { Text = $"{i}" };
            await storage.WriteStateAsync("note", id, state);
            if (i % 3 == 0)
            {
                await storage.ClearStateAsync("note", id, state);
            }
        }
    }

    [Fact]
    [Full(Part.Membership)]
    public async Task State_is_kept_in_PostgreSQL()
    {
        using var server = new PrivatePostgreSql();
        await using var cluster = new InProcessCluster(
            nodes: 1,
            database: new MembershipSettings(MembershipProvider.PostgreSql, server.NewDatabase())
        );
        await cluster.StartAsync();

        await StorageOf(cluster[1]).WriteStateAsync("note", Id, new GrainState<Note>(new Note { Text = "kept" }));
        var read = new GrainState<Note>();
        await StorageOf(cluster[1]).ReadStateAsync("note", Id, read);

        Assert.Equal("kept", read.State!.Text);
    }

    private static IGrainStorage StorageOf(InProcessNode node) => node.Services.GetRequiredKeyedService<IGrainStorage>(LatticeStorage.Name);
}
