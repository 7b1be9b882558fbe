using System.Globalization;
using System.Net;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>A node in an application's silo, added by options.</summary>
public sealed class EmbeddedNodeTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_silo_keeps_what_the_application_configures_before_or_after(bool isFirst)
    {
        using var folder = new TestFolder();
        (int port, int gateway) = (Ports.Free(), Ports.Free());
        await using Application application = await Application.StartAsync(silo =>
        {
            if (isFirst)
            {
                silo.AddLattice(o => o.DataDirectory = folder.File("data"));
            }

            silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("blue", "shop"));
            silo.ConfigureEndpoints(IPAddress.Loopback, port, gateway);
            silo.Configure<ClusterMembershipOptions>(o => o.NumMissedProbesLimit = 7);
            if (!isFirst)
            {
                silo.AddLattice(o => o.DataDirectory = folder.File("data"));
            }
        });
        await application.WaitUntilLedAsync();

        Assert.Equal(("blue", "shop"), (Option<ClusterOptions>().ClusterId, Option<ClusterOptions>().ServiceId));
        Assert.Equal(7, Option<ClusterMembershipOptions>().NumMissedProbesLimit);
        Assert.Equal(port, application.Silo.Endpoint.Port);
        Assert.Equal(new DeploymentLoadPublisherOptions().DeploymentLoadPublisherRefreshTime, LoadInterval());
        Assert.IsType<ResourceOptimizedPlacement>(application.Services.GetRequiredService<PlacementStrategy>());
        Assert.Null(application.Services.GetKeyedService<IGrainStorage>("lattice"));

        // As 'lattice status --endpoints' does: the cluster's name is unknown.
        var options = new LatticeClientOptions { ClusterName = "", RequestTimeout = Timeout };
        options.Gateways.Add(string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{gateway}"));
        await using LatticeClient client = await LatticeClient.ConnectAsync(options);
        ClusterStatus status = await client.Administration.StatusAsync();
        Assert.Equal("lattice", status.Name);
        Assert.Equal(application.Silo, await FindPlaceByOrleansClientAsync(options.Gateways[0]));

        TOptions Option<TOptions>()
            where TOptions : class => application.Services.GetRequiredService<IOptions<TOptions>>().Value;

        TimeSpan LoadInterval() => Option<DeploymentLoadPublisherOptions>().DeploymentLoadPublisherRefreshTime;
    }

    [Fact]
    public async Task Nodes_with_peers_form_a_cluster_without_any_clustering_of_the_application()
    {
        using var folder = new TestFolder();
        string[] addresses = [.. Enumerable.Range(0, 3).Select(_ => Address())];
        string[] gateways = [.. Enumerable.Range(0, 3).Select(_ => Address())];
        Application[] nodes = await Task.WhenAll(
            Enumerable
                .Range(1, 3)
                .Select(node =>
                    Application.StartAsync(silo =>
                    {
                        silo.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("blue", "shop"));
                        silo.AddLattice(o =>
                        {
                            o.Node = node;
                            o.DataDirectory = folder.File($"node-{node}");
                            for (int id = 1; id <= 3; id++)
                            {
                                o.Peers.Add(id, addresses[id - 1], gateways[id - 1]);
                            }
                        });
                        silo.Services.AddLatticeClient(o => o.RequestTimeout = Timeout);
                    })
                )
        );
        try
        {
            await nodes[0].Services.GetRequiredService<LatticeClient>().PutAsync("key", "value");
            LatticeRecord? read = await nodes[2].Services.GetRequiredService<LatticeClient>().GetAsync("key");
            Assert.Equal("value", read!.Text);
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Different_addresses_in_the_peers_and_in_Orleans_are_an_error_that_names_both()
    {
        using var folder = new TestFolder();
        OrleansConfigurationException error = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            Application.StartAsync(silo =>
                silo.UseLocalhostClustering(siloPort: 11_111)
                    .AddLattice(o =>
                    {
                        o.DataDirectory = folder.File("data");
                        o.Peers.Add(1, "127.0.0.1:5001");
                    })
            )
        );

        Assert.Contains("Peers of AddLattice has the silo of node 1 at 127.0.0.1:5001", error.Message, StringComparison.Ordinal);
        Assert.Contains("127.0.0.1:11111", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_directory_that_cannot_be_created_is_an_error_that_names_the_option()
    {
        using var folder = new TestFolder();
        File.WriteAllText(folder.File("file"), "");
        OrleansConfigurationException error = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            Application.StartAsync(silo => silo.AddLattice(o => o.DataDirectory = folder.File("file", "data")))
        );

        Assert.Contains("cannot create DataDirectory of AddLattice", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_configurations_of_the_clustering_are_an_error()
    {
        using var folder = new TestFolder();
        OrleansConfigurationException error = await Assert.ThrowsAsync<OrleansConfigurationException>(() =>
            Application.StartAsync(silo =>
                silo.AddLattice(o =>
                    {
                        o.DataDirectory = folder.File("data");
                        o.Membership.Provider = "lattice";
                    })
                    .UseLocalhostClustering(Ports.Free(), Ports.Free())
            )
        );

        Assert.Contains("configures the clustering twice", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_released_storage_name_finds_existing_states_unless_the_application_uses_it()
    {
        await using var cluster = new InProcessCluster(nodes: 1, InProcessCluster.Sqlite);
        NodeSettings settings = cluster.Settings(1);
        var id = GrainId.Create("cart", "42");
        await using (InProcessNode node = await InProcessNode.StartAsync(settings))
        {
            await node
                .Services.GetRequiredKeyedService<IGrainStorage>("lattice")
                .WriteStateAsync("cart", id, new GrainState<Cart>(new Cart { Item = "milk" }));

            var read = new GrainState<Cart>(new Cart());
            await node.Services.GetRequiredKeyedService<IGrainStorage>(LatticeStorage.Name).ReadStateAsync("cart", id, read);
            Assert.Equal("milk", read.State!.Item);
        }

        await using InProcessNode other = await InProcessNode.StartAsync(settings, silo => silo.AddMemoryGrainStorage("lattice"));
        Assert.IsType<MemoryGrainStorage>(other.Services.GetRequiredKeyedService<IGrainStorage>("lattice"));
    }

    /// <summary>Calls a grain of the application with an Orleans client that has the application's ids.</summary>
    private static async Task<SiloAddress> FindPlaceByOrleansClientAsync(string gateway)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        builder.UseOrleansClient(client =>
            client
                .Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("blue", "shop"))
                .UseLatticeGateways(o =>
                {
                    o.ClusterName = "";
                    o.Gateways.Add(gateway);
                })
        );
        using IHost host = builder.Build();
        await host.StartAsync();
        SiloAddress place = await host.Services.GetRequiredService<IClusterClient>().GetGrain<IPlaceGrain>(1).SiloAsync();
        await host.StopAsync();
        return place;
    }

    private static string Address() => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{Ports.Free()}");

    private sealed class Cart
    {
        public string Item { get; set; } = "";
    }
}
