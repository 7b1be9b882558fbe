using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Lattice.Aspire.Hosting;

namespace Lattice.Aspire.Tests;

/// <summary>Resources and configuration files, without starting anything.</summary>
public sealed class ModelTests : IDisposable
{
    private readonly TestFolder _folder = new();
    private readonly IDistributedApplicationBuilder _builder = DistributedApplication.CreateBuilder();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Every_node_is_a_resource(int nodes)
    {
        IResourceBuilder<LatticeResource> state = _builder.AddLattice("state").WithNodes(nodes);

        Assert.Equal(nodes, state.Resource.Nodes.Count);
        Assert.Equal(state.Resource.Nodes, _builder.Resources.OfType<LatticeNodeResource>());
    }

    [Fact]
    public void The_connection_string_lists_all_gateways()
    {
        LatticeResource state = _builder.AddLattice("state").WithNodes(2).Resource;

        Assert.Equal(
            "{state-1.bindings.gateway.host}:{state-1.bindings.gateway.port},"
                + "{state-2.bindings.gateway.host}:{state-2.bindings.gateway.port}",
            state.ConnectionStringExpression.ValueExpression
        );
    }

    [Fact]
    public void A_mirror_runs_the_program_of_its_cluster_and_waits_for_both_stores()
    {
        IResourceBuilder<LatticeResource> state = _builder.AddLattice("state");
        ExecutableResource mirror = state
            .AddMirror("mirror", "shop", _builder.AddConnectionString("reports", ReferenceExpression.Create($"Host=a")))
            .Resource;

        state.WithExecutable("other-lattice");

        Assert.Equal("other-lattice", mirror.Command);
        Assert.Equal(
            ["reports", "state"],
            mirror.Annotations.OfType<WaitAnnotation>().Select(wait => wait.Resource.Name).Distinct().Order()
        );
    }

    [Fact]
    public void Clusters_do_not_share_ports()
    {
        _builder.AddLattice("state");
        _builder.AddLattice("cache");
        int?[] ports = [.. _builder.Resources.SelectMany(r => r.Annotations.OfType<EndpointAnnotation>()).Select(e => e.Port)];

        Assert.Equal(24, ports.Distinct().Count());
    }

    [Fact]
    public async Task A_configuration_file_has_the_settings_and_all_nodes()
    {
        LatticeResource state = _builder
            .AddLattice("state")
            .WithNodes(2)
            .WithDataBindMount(_folder.Path)
            .WithSetting("cluster.shards", 2)
            .WithSetting("storage.sync_on_write", false)
            .WithSetting("membership.connection", ReferenceExpression.Create($"Password=\"a\\b\""))
            .Resource;

        await NodeConfiguration.WriteAsync(state.Nodes[0], CancellationToken.None);

        string path = _folder.File("etc", "lattice", "node1.toml");
        int[] ports = [.. state.Nodes.SelectMany(n => n.Annotations.OfType<EndpointAnnotation>()).Select(e => e.Port!.Value)];
        Assert.Equal(
            $"""
            # The AppHost replaces this file at each start of the node.

            [cluster]
            name = "state"
            shards = 2

            [storage]
            sync_on_write = false

            [membership]
            connection = "Password=\"a\\b\""

            [metrics]
            address = "127.0.0.1:{ports[2]}"

            [http]
            address = "127.0.0.1:{ports[3]}"

            [[cluster.peers]]
            id = 1
            address = "127.0.0.1:{ports[0]}"
            gateway = "127.0.0.1:{ports[1]}"

            [[cluster.peers]]
            id = 2
            address = "127.0.0.1:{ports[4]}"
            gateway = "127.0.0.1:{ports[5]}"

            """,
            await File.ReadAllTextAsync(path)
        );
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        }
    }

    [Theory]
    [InlineData("shards", 2)]
    [InlineData("cluster.", 2)]
    [InlineData("cluster.shards", 2.5)]
    public void Invalid_settings_are_rejected(string key, object value) =>
        Assert.Throws<ArgumentException>(() => _builder.AddLattice("state").WithSetting(key, value));

    [Fact]
    public void An_assembly_runs_with_dotnet()
    {
        LatticeResource state = _builder.AddLattice("state").WithExecutable("tools/lattice.dll").Resource;

        Assert.All(state.Nodes, node => Assert.Equal("dotnet", node.Command));
        Assert.Equal([Path.Combine(_builder.AppHostDirectory, "tools", "lattice.dll")], state.Executable.Arguments);
    }

    [Fact]
    public async Task The_development_cluster_stores_its_membership_in_PostgreSQL_on_request()
    {
        await using IDistributedApplicationTestingBuilder appHost =
            await DistributedApplicationTestingBuilder.CreateAsync<Projects.Lattice_AppHost>([
                "--membership",
                "postgresql",
                "--nodes",
                "2",
            ]);

        Assert.Single(appHost.Resources.OfType<PostgresServerResource>());
        LatticeNodeResource[] nodes = [.. appHost.Resources.OfType<LatticeNodeResource>()];
        Assert.Equal(2, nodes.Length);
        Assert.All(nodes, node => Assert.Contains(node.Annotations.OfType<WaitAnnotation>(), w => w.Resource.Name == "membership"));
    }
}
