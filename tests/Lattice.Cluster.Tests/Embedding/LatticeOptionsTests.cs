using Lattice.Embedded.Embedding;
using Lattice.Grains;
using Lattice.Grains.Placement;
using Lattice.Node.Status;
using Lattice.Silo;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Embedding;

public sealed class LatticeOptionsTests
{
    [Fact]
    public void Options_become_the_same_settings_as_a_file()
    {
        NodeSettings settings = Read(o =>
        {
            Three(o);
            o.ClusterName = "shop";
            o.Consensus.HeartbeatMs = 20;
            o.Storage.SyncOnWrite = false;
            o.Limits.MaxValueBytes = 2048;
        });
        NodeSettings file = SettingsFile
            .Parse(
                """
                [cluster]
                name = "shop"
                [[cluster.peers]]
                id = 1
                address = "127.0.0.1:5001"
                [[cluster.peers]]
                id = 2
                address = "127.0.0.1:5002"
                [[cluster.peers]]
                id = 3
                address = "127.0.0.1:5003"
                gateway = "127.0.0.1:30000"
                [membership]
                provider = "lattice"
                [consensus]
                heartbeat_ms = 20
                [storage]
                data_dir = "/data"
                sync_on_write = false
                [limits]
                max_value_bytes = 2048
                """,
                "node2.toml",
                2,
                new LatticePaths("/")
            )
            .Settings!;

        Assert.Equal(NodeDescription.Describe(file), NodeDescription.Describe(settings));
        Assert.Equal(file.Cluster.Peers, settings.Cluster.Peers);
        Assert.Equal(
            (file.Node, file.Cluster.Name, file.Storage, file.Membership.Provider),
            (settings.Node, settings.Cluster.Name, settings.Storage, settings.Membership.Provider)
        );
        Assert.Equal(file.Bootstrap, settings.Bootstrap);
    }

    [Fact]
    public void A_node_without_options_is_a_cluster_of_its_own_with_a_data_directory_of_the_user()
    {
        NodeSettings settings = Read(_ => { });

        Assert.Equal([new PeerSettings(1, "127.0.0.1:11111", "127.0.0.1:30000")], settings.Cluster.Peers);
        Assert.Equal("node-1", Path.GetFileName(settings.Storage.DataDirectory));
    }

    public static TheoryData<Action<LatticeOptions>, string> Mistakes =>
        new()
        {
            { o => o.DataDirectory = null, "DataDirectory: missing. Set a directory" },
            { o => o.Node = null, "Node: missing. Set the id that this silo has in Peers." },
            { o => o.Node = 4, "Node: 4 is not in Peers (1, 2, 3)." },
            { o => o.Peers[0].Address = "127.0.0.1", "Peers: \"127.0.0.1\" is not \"host:port\"" },
            { o => o.Peers.Add(4, "127.0.0.1:5001"), "Peers: 127.0.0.1:5001 is used by node 1 already" },
            { o => o.ClusterName = "a b", "ClusterName: \"a b\" is not a valid name" },
            { o => o.Shards = 0, "Shards: 0 is out of range; allowed are 1 to" },
            { o => o.Consensus.HeartbeatMs = 400, "Consensus.ElectionTimeoutMs: 500 is less than four times Consensus.HeartbeatMs" },
            { o => o.Consensus.ReadMode = "leas", "Did you mean 'lease'?" },
            { o => o.Security.TokensFile = "/t", "Security.ClusterSecretFile: missing; with Security.TokensFile alone" },
            { o => o.Membership.Provider = "postgresql", "Membership.Connection: missing" },
        };

    [Theory]
    [MemberData(nameof(Mistakes))]
    public void An_error_names_the_option_and_the_remedy(Action<LatticeOptions> mistake, string expected)
    {
        OrleansConfigurationException error = Assert.Throws<OrleansConfigurationException>(() =>
            Read(o =>
            {
                Three(o);
                mistake(o);
            })
        );

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.Equal(2, error.Message.Split(Environment.NewLine).Length);
    }

    [Fact]
    public void A_grain_of_Lattice_gives_way_to_a_class_of_the_application_with_its_name()
    {
        var options = new GrainTypeOptions();
        options.Classes.UnionWith([typeof(AdminGrain), typeof(ShardGrain), typeof(Lattice.Grains.AdminGrain)]);
        var types = new NodeGrainTypes(Options.Create(options));

        Assert.True(types.TryGetGrainType(typeof(Lattice.Grains.AdminGrain), out GrainType type));
        Assert.Equal("lattice.admin", type.ToString());
        Assert.False(types.TryGetGrainType(typeof(AdminGrain), out _));
        Assert.False(types.TryGetGrainType(typeof(ShardGrain), out _));
    }

    [Fact]
    public void UseKubernetesHosting_is_an_error_because_it_would_end_the_silo()
    {
        var services = new ServiceCollection();
        var validator = new SiloNameValidator(services);
        validator.ValidateConfiguration();

        services.AddSingleton<object, global::Orleans.Hosting.Kubernetes.KubernetesClusterAgent>();

        Assert.Throws<OrleansConfigurationException>(validator.ValidateConfiguration);
    }

    private static NodeSettings Read(Action<LatticeOptions> configure)
    {
        var options = new LatticeOptions();
        configure(options);
        return OptionSettings.Read(options);
    }

    private static void Three(LatticeOptions options)
    {
        options.Node = 2;
        options.DataDirectory = "/data";
        options.Peers.Add(1, "127.0.0.1:5001");
        options.Peers.Add(2, "127.0.0.1:5002");
        options.Peers.Add(3, "127.0.0.1:5003", "127.0.0.1:30000");
    }

    private sealed class AdminGrain;
}
