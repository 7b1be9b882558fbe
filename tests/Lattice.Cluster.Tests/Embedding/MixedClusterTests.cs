using System.Globalization;
using System.Net;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Lattice.Silo.Membership;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>Clusters in which some silos are Lattice nodes and others are not.</summary>
public sealed class MixedClusterTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Silos_without_Lattice_call_shard_and_node_grains()
    {
        using var folder = new TestFolder();
        int port = Ports.Free();
        await using Application node = await Application.StartAsync(silo =>
            silo.AddLattice(o => o.DataDirectory = folder.File("data")).UseLocalhostClustering(port, Ports.Free())
        );
        await using Application plain = await Application.StartAsync(silo =>
            silo.UseLocalhostClustering(Ports.Free(), Ports.Free(), new IPEndPoint(IPAddress.Loopback, port))
        );
        await plain.WaitForSilosAsync(2);

        await WriteAndReadAsync(plain.Grains);
        Assert.Equal(1, await plain.Grains.GetGrain<INodeGrain>(0).Id());
    }

    [Fact]
    public async Task Grains_of_the_application_run_on_all_silos_and_those_of_Lattice_on_nodes()
    {
        using var folder = new TestFolder();
        int port = Ports.Free();
        await using Application node = await Application.StartAsync(silo =>
            silo.UseLocalhostClustering(port, Ports.Free()).AddLattice(o => o.DataDirectory = folder.File("data"))
        );
        await using Application plain = await Application.StartAsync(silo =>
            silo.UseLocalhostClustering(Ports.Free(), Ports.Free(), new IPEndPoint(IPAddress.Loopback, port))
        );

        await Task.WhenAll(node.WaitForSilosAsync(2), plain.WaitForSilosAsync(2));
        HashSet<SiloAddress> places = [];
        await Eventually.HoldsAsync(
            async () =>
            {
                places.Add(await node.Grains.GetGrain<IPlaceGrain>(Random.Shared.NextInt64()).SiloAsync());
                return places.Count;
            },
            count => count == 2,
            Timeout,
            "the grains are on both silos"
        );

        ClusterManifest manifest = plain.Services.GetRequiredService<IClusterManifestProvider>().Current;
        Assert.Contains(manifest.Silos[node.Silo].Grains.Keys, type => type.ToString() == "shard");
        Assert.DoesNotContain(manifest.Silos[plain.Silo].Grains.Keys, type => type.ToString() is "shard" or "admin" or "verifier");

        // Placed on the caller's silo if that can run it.
        await plain.Grains.GetGrain<IAdminGrain>(0).List();
    }

    [Fact]
    public async Task Silos_without_Lattice_join_by_a_membership_database()
    {
        await using var cluster = new InProcessCluster(nodes: 2, InProcessCluster.Sqlite);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using Application plain = await Application.StartAsync(silo =>
            silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free())
                .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("test", "test"))
                .UseAdoNetClustering(o =>
                {
                    o.Invariant = MembershipDatabase.Invariant(MembershipProvider.Sqlite);
                    o.ConnectionString = $"Data Source={cluster.MembershipFile};Pooling=false";
                })
        );
        await plain.WaitForSilosAsync(3);

        await WriteAndReadAsync(plain.Grains);
    }

    [Fact]
    public async Task Silos_without_a_node_join_by_the_membership_table_of_the_nodes()
    {
        using var folder = new TestFolder();
        File.WriteAllText(folder.File("secret"), "a secret of 16 bytes or more");
        string address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Free()}");

        // The default gateway of this address would be an ephemeral port, which any outgoing connection may hold.
        string gateway = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Free()}");

        // The nodes may start later.
        Task<Application>[] joining =
        [
            .. Enumerable
                .Range(0, 2)
                .Select(_ =>
                    Application.StartAsync(silo =>
                        silo.JoinLattice(Configure)
                            .ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), gatewayPort: 0)
                            .Configure<SiloOptions>(o => o.SiloName = "web")
                    )
                ),
        ];
        await using Application node = await Application.StartAsync(silo =>
            silo.AddLattice(o =>
            {
                Configure(o);
                o.DataDirectory = folder.File("data");
            })
        );
        Application[] others = await Task.WhenAll(joining);
        await using Application plain = others[0];
        await using (Application leaving = others[1])
        {
            await Task.WhenAll(node.WaitForSilosAsync(3), plain.WaitForSilosAsync(3), leaving.WaitForSilosAsync(3));
            await WriteAndReadAsync(leaving.Grains);
        }

        await Task.WhenAll(node.WaitForSilosAsync(2), plain.WaitForSilosAsync(2));
        await WriteAndReadAsync(plain.Grains);

        void Configure(LatticeOptions o)
        {
            o.ClusterName = "shop";
            o.Peers.Add(1, address, gateway);
            o.Security.ClusterSecretFile = folder.File("secret");
        }
    }

    [Fact]
    public async Task A_gateway_that_would_not_check_tokens_is_an_error()
    {
        using var folder = new TestFolder();
        File.WriteAllText(folder.File("secret"), "a secret of 16 bytes or more");
        OrleansConfigurationException error = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            Application.StartAsync(silo =>
                silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free())
                    .JoinLattice(o =>
                    {
                        o.Peers.Add(1, "127.0.0.1:5001");
                        o.Security.ClusterSecretFile = folder.File("secret");
                    })
            )
        );

        Assert.Contains("Set EndpointOptions.GatewayPort to 0", error.Message, StringComparison.Ordinal);
    }

    private static async Task WriteAndReadAsync(IGrainFactory grains)
    {
        byte[] key = "key"u8.ToArray();
        int slot = SlotHash.SlotOf(key);
        ClusterTopology topology = await Eventually.HoldsAsync(
            () => grains.GetGrain<INodeGrain>(0).Topology().AsTask(),
            topology => topology.Slots.Count > 0,
            Timeout,
            "the cluster is bootstrapped"
        );
        IShardGrain shard = grains.GetGrain<IShardGrain>(topology.Slots.Where(run => run.First <= slot).MaxBy(run => run.First)!.Group);

        // A grain call has no session, so a change of the leader leaves its outcome unknown. This write can be repeated.
        var put = new ShardRequest { Payload = WriteBatch.Encode([new Command([], [Operation.Put(key, "value"u8.ToArray())])]) };
        ShardReply written = await Eventually.HoldsAsync(
            async () => await shard.Write(put),
            reply => reply.Status != ShardStatus.OutcomeUnknown,
            Timeout,
            "the outcome of the write is known"
        );
        Assert.Equal(ShardStatus.Ok, written.Status);
        ShardReply read = await shard.Query(new ShardRequest { Payload = QueryBatch.EncodeGets([key]) });
        Assert.Equal("value", QueryBatch.DecodeGets(read.Payload)[0]!.Text);
    }
}
