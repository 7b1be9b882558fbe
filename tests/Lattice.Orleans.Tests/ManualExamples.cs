using System.Data.Common;
using System.Text.RegularExpressions;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Core.Internal;
using StackExchange.Redis;

namespace Lattice.Orleans.Tests;

/// <summary>The code of the pages on Orleans is compiled: here, in another test, or in the shop.</summary>
public sealed partial class ManualExamples
{
    [Fact]
    public void Every_example_of_the_manual_is_compiled()
    {
        string code = Dense(string.Concat(Texts("tests/Lattice.Orleans.Tests", "*.cs").Concat(Texts("samples/Shop", "*.cs"))));

        // PackageTests builds and runs the first grain.
        IEnumerable<string> pages = Texts("docs/orleans", "*.md")
            .Concat(Texts("docs", "orleans.md"))
            .Concat(Texts("docs/operations", "backup.md"))
            .Concat(Texts("docs/reference", "embedding.md"))
            .Concat(Texts("docs/reference", "orleans.md"))
            .Where(page => !page.StartsWith("# First grain", StringComparison.Ordinal));
        string[] examples = [.. pages.SelectMany(page => page.Split("```csharp").Skip(1)).Select(rest => rest.Split("```")[0])];

        Assert.NotEmpty(examples);
        Assert.All(examples, example => Assert.True(code.Contains(Dense(example), StringComparison.Ordinal), example));

        static IEnumerable<string> Texts(string folder, string names) =>
            Directory.GetFiles(Path.Combine(Repository.Root, folder), names).Select(File.ReadAllText);

        static string Dense(string text) => SpacesAndImports().Replace(text, "");
    }

    internal static void Providers(HostApplicationBuilder builder)
    {
        builder.Services.AddLatticeClient(options => options.Gateways.Add("10.0.1.11:30001"));
        builder.UseOrleans(silo =>
            silo.UseLatticeClustering()
                .AddLatticeGrainStorageAsDefault()
                .AddLatticeGrainStorage("carts", o => o.DeleteStateOnClear = true)
                .UseLatticeReminderService()
                .AddLatticeGrainDirectory("durable")
        );
    }

    internal static void Transactions(ISiloBuilder silo)
    {
        silo.UseTransactions().AddLatticeTransactionalStateStorageAsDefault();
    }

    internal static void Streams(ISiloBuilder silo, IClientBuilder client)
    {
        silo.AddLatticeGrainStorage("PubSubStore").AddLatticeStreams("events"); // PubSubStore: explicit subscriptions
        client.AddLatticeStreams("events");
    }

    internal static void Relay(ISiloBuilder silo)
    {
        silo.AddLatticeStreams("events", o => o.RelaysOutboxEvents = true);
    }

    internal static void Move(ISiloBuilder silo)
    {
        silo.AddRedisGrainStorage("former", o => o.ConfigurationOptions = ConfigurationOptions.Parse("redis:6379"));
        silo.AddLatticeGrainStorage("carts", o => o.MoveFrom = "former");
        silo.AddLatticeGrainStorage("PubSubStore", o => o.MoveFrom = "former");
        silo.UseLatticeReminderService(o => o.MoveFromFormerTable = true);
    }

    internal static async Task<MoveReport> CopyAsync(LatticeMove move, DbConnection openConnection)
    {
        MoveReport copied = await move.CopyAsync(FormerStore.AdoNet(openConnection));
        MoveReport report = await move.CompareAsync(FormerStore.AdoNet(openConnection));
        Console.WriteLine(report);
        return copied;
    }

    internal static async Task<MoveReport> CopyAsync(LatticeMove move, IServer server)
    {
        MoveReport copied = await move.CopyAsync(FormerStore.Redis(server.KeysAsync().Select(key => key.ToString())));
        return copied;
    }

    internal static FormerStore Identify(DbConnection openConnection)
    {
        FormerStore store = FormerStore.AdoNet(openConnection, identify: PostalCodeOf);

        static GrainId? PostalCodeOf(AmbiguousState row) =>
            row is { Name: "town", Candidates: [var town] } ? GrainId.Create(town.Type, town.Key.ToString().PadLeft(5, '0')) : null;

        return store;
    }

    internal static async Task DeactivateAsync(IGrain grain) => await grain.Cast<IGrainManagementExtension>().DeactivateOnIdle();

    internal static void OwnClient(ISiloBuilder silo)
    {
        silo.AddLatticeGrainStorage("billing", o => o.Client = new LatticeClientOptions
            {
                ClusterName = "billing",
                Gateways = { "10.0.2.11:30001" },
                Token = Environment.GetEnvironmentVariable("BILLING_TOKEN"),
            });
    }

    internal static async Task NodeAsync(string[] args)
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
        builder.UseOrleans(silo =>
            silo.AddLattice(options =>
            {
                options.Node = 1;
                options.DataDirectory = "/var/lib/shop/lattice";
                options.Peers.Add(1, "10.0.1.11:5001");
                options.Peers.Add(2, "10.0.1.12:5001");
                options.Peers.Add(3, "10.0.1.13:5001");
                options.Security.TokensFile = "/etc/lattice/tokens.json";
                options.Security.TlsCertificate = "/etc/lattice/tls.crt";
                options.Security.TlsKey = "/etc/lattice/tls.key";
                options.Security.TlsCa = "/etc/lattice/ca.crt";
            })
        );
        builder.Services.AddLatticeClient(options => options.Token = File.ReadAllText("/etc/lattice/operator.token").Trim());
        await builder.Build().RunAsync();
    }

    internal static async Task<LatticeRestoreResult> BackupAsync(LatticeClient client, Action<LatticeOptions> configureNode)
    {
        // While the cluster runs, for example in a reminder. The client is the one of AddLatticeClient.
        await LatticeBackup.WriteAsync(client, "/var/backups/shop.tar.gz");

        // Before the host is built. configureNode is the delegate that the application also passes to AddLattice.
        LatticeRestoreResult result = await LatticeBackup.RestoreAsync(configureNode, "/var/backups/shop.tar.gz");
        return result;
    }

    internal static void NodeOfFile(HostApplicationBuilder builder)
    {
        SettingsResult file = SettingsFile.Load("/etc/lattice/node1.toml", node: 1, LatticePaths.FromEnvironment());
        NodeSettings settings = file.Settings ?? throw new InvalidOperationException(string.Join(Environment.NewLine, file.Errors));
        builder.UseOrleans(silo => silo.AddLattice(settings));
    }

    internal static void Join(HostApplicationBuilder builder)
    {
        builder.UseOrleans(silo =>
            silo.JoinLattice(options =>
            {
                options.Peers.Add(1, "10.0.1.11:5001");
                options.Peers.Add(2, "10.0.1.12:5001");
                options.Peers.Add(3, "10.0.1.13:5001");
                options.Security.TokensFile = "/etc/lattice/tokens.json";
                options.Security.TlsCertificate = "/etc/lattice/tls.crt";
                options.Security.TlsKey = "/etc/lattice/tls.key";
                options.Security.TlsCa = "/etc/lattice/ca.crt";
            })
        );
    }

    internal static async Task<bool> TypedShardAsync(IGrainFactory grains)
    {
        IShardGrain shard = await grains.GetShardAsync("counter/visits");
        LatticeRecord? record = await shard.GetAsync("counter/visits");
        bool isWritten = await shard.CompareAndSetAsync("counter/visits", record, "1"u8.ToArray());
        return isWritten;
    }

    internal static async Task<LatticeRecord?> ShardAsync(IGrainFactory grains)
    {
        byte[] key = "counter/visits"u8.ToArray();
        int slot = SlotHash.SlotOf(key);
        ClusterTopology topology = await grains.GetGrain<INodeGrain>(0).Topology();
        IShardGrain shard = grains.GetGrain<IShardGrain>(topology.Slots.Where(run => run.First <= slot).MaxBy(run => run.First)!.Group);

        ShardReply reply = await shard.Query(new ShardRequest { Payload = QueryBatch.EncodeGets([key]) });
        LatticeRecord? record =
            reply.Status == ShardStatus.Ok ? QueryBatch.DecodeGets(reply.Payload)[0] : throw new InvalidOperationException(reply.Message);
        return record;
    }

    internal static void Gateways(HostApplicationBuilder builder)
    {
        builder.UseOrleansClient(client =>
            client.UseLatticeGateways(options =>
            {
                options.ClusterName = ""; // keep ClusterId and ServiceId of the client
                options.Gateways.Add("10.0.1.11:30001");
                options.Token = Environment.GetEnvironmentVariable("SHOP_TOKEN");
            })
        );
    }

    [GeneratedRegex(@"using [\w.]+;|\s", RegexOptions.None, matchTimeoutMilliseconds: 5000)]
    private static partial Regex SpacesAndImports();
}
