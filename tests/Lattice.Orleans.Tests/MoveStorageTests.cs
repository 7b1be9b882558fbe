using System.Diagnostics;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Orleans.TestingHost;
using StackExchange.Redis;

namespace Lattice.Orleans.Tests;

/// <summary>An application moves the state of its grains from PostgreSQL or Redis to Lattice.</summary>
[Collection(LatticeCluster.Name)]
[Full(Part.Applications)]
public sealed class MoveStorageTests(LatticeFixture lattice) : IDisposable
{
    private readonly PrivatePostgreSql _server = new();
    private readonly string _service = LatticeFixture.NewService();

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task States_are_copied_when_their_grains_are_used()
    {
        string database = await CreateDatabaseAsync();
        await using (TestCluster before = await StartAsync(silo => AddPostgreSql(silo, "carts", database)))
        {
            await CartOf(before, "1").PutAsync("milk");
            await CartOf(before, "2").PutAsync("tea");
            await before.StopAllSilosAsync();
        }

        await using (
            TestCluster moving = await StartAsync(silo =>
                AddPostgreSql(silo, "former", database)
                    .AddLatticeGrainStorage("carts", options =>
                    {
                        options.MoveFrom = "former";
                        options.DeleteStateOnClear = true;
                    })
            )
        )
        {
            Assert.Equal("milk", (await CartOf(moving, "1").GetAsync()).Item);
            Assert.Equal("tea", (await CartOf(moving, "2").GetAsync()).Item);
            Assert.Equal("", (await CartOf(moving, "3").GetAsync()).Item);
            await CartOf(moving, "1").PutAsync("coffee");
            await CartOf(moving, "2").ClearAsync();
            await moving.StopAllSilosAsync();
        }

        // The former storage still has the old states.
        await using TestCluster after = await StartAsync(silo =>
            AddPostgreSql(silo, "former", database).AddLatticeGrainStorage("carts", options => options.MoveFrom = "former")
        );
        Assert.Equal("coffee", (await CartOf(after, "1").GetAsync()).Item);
        Assert.Equal("", (await CartOf(after, "2").GetAsync()).Item);
    }

    [Theory]
    [InlineData("PostgreSQL")]
    [InlineData("Redis")]
    public async Task All_states_are_copied_without_their_keys(string former)
    {
        string database = await CreateDatabaseAsync();
        int port = Ports.Free();
        using var folder = new TestFolder();
        using Process server = Process.Start(
            "redis-server",
            ["--port", $"{port}", "--bind", "127.0.0.1", "--save", "", "--logfile", folder.File("log")]
        );
        try
        {
            await using ConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},abortConnect=false");
            await Eventually.HoldsAsync(() => redis.IsConnected, TimeSpan.FromSeconds(60), "Redis runs");
            string[] keys = ["alice", "42", "1F", "0", "a/cart", "2A+text", Guid.NewGuid().ToString("N"), Guid.NewGuid().ToString()];
            await using (TestCluster before = await StartAsync(silo => AddFormer(silo, "carts")))
            {
                await Task.WhenAll(keys.Append("cleared").Select(key => CartOf(before, key).PutAsync(key)));
                await CartOf(before, "cleared").ClearAsync();
                await before.StopAllSilosAsync();
            }

            await using TestCluster moving = await StartAsync(silo =>
                AddFormer(silo, "former").AddLatticeGrainStorage("carts", o => o.MoveFrom = "former")
            );
            await CartOf(moving, "alice").PutAsync("newer");
            LatticeGrainStates states = moving.GetSiloServiceProvider().GetRequiredKeyedService<LatticeGrainStates>("carts");
            await using var connection = new NpgsqlConnection(database);
            await connection.OpenAsync();

            CopiedStates copied = await (
                former == "Redis"
                    ? states.CopyFromRedisAsync(redis.GetServers()[0].KeysAsync().Select(key => key.ToString()))
                    : states.CopyFromAdoNetAsync(connection)
            );

            Assert.Equal(new CopiedStates(keys.Length, 0), copied);
            Assert.Equal(
                keys.Order(StringComparer.Ordinal).Select(key => (key, key == "alice" ? "newer" : key)),
                await states.ListAsync<Cart>().Select(cart => (cart.Grain.Key.ToString(), cart.State.Item)).ToListAsync()
            );
        }
        finally
        {
            server.Kill();
        }

        ISiloBuilder AddFormer(ISiloBuilder silo, string name) =>
            former == "Redis"
                ? silo.AddRedisGrainStorage(name, o => o.ConfigurationOptions = ConfigurationOptions.Parse($"127.0.0.1:{port}"))
                : AddPostgreSql(silo, name, database);
    }

    private static ICartGrain CartOf(TestCluster application, string cart) => application.Client.GetGrain<ICartGrain>(cart);

    private static ISiloBuilder AddPostgreSql(ISiloBuilder silo, string name, string database) =>
        silo.AddAdoNetGrainStorage(name, options => (options.Invariant, options.ConnectionString) = ("Npgsql", database));

    private Task<TestCluster> StartAsync(Action<ISiloBuilder> addStorage) =>
        TestSilos.StartAsync(lattice.Client, _service, silo =>
            addStorage(silo.UseLatticeReminderService().AddLatticeGrainDirectory("durable"))
        );

    /// <summary>Creates a database with Orleans' tables.</summary>
    private async Task<string> CreateDatabaseAsync()
    {
        string database = _server.NewDatabase();
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync();
        foreach (string script in new[] { "postgresql.sql", "postgresql-storage.sql" })
        {
            using var reader = new StreamReader(
                typeof(NodeSettings).Assembly.GetManifestResourceStream($"Lattice.Silo.Membership.{script}")!
            );
            await using NpgsqlCommand command = connection.CreateCommand();
#pragma warning disable CA2100 // Scripts of Orleans.
            command.CommandText = await reader.ReadToEndAsync();
#pragma warning restore CA2100
            await command.ExecuteNonQueryAsync();
        }

        return database;
    }
}
