using System.Net;
using Lattice.Client;
using Lattice.Embedded.Embedding;
using Lattice.Embedded.Hosting;
using Lattice.Grains;
using Lattice.Node.Hosting;
using Lattice.Silo;
using Lattice.Silo.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>A node in an application that has the package LatticeKv.Embedded, but not LatticeKv.Hosting.</summary>
public sealed class LeanNodeTests : IDisposable
{
    private const string Package = "LatticeKv.Hosting";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void An_application_that_references_the_server_gets_its_features() =>
        Assert.IsType<HostingFeatures>(ServerFeatures.OfApplication);

    [Fact]
    public async Task Options_that_need_the_server_prevent_the_start_and_name_its_package()
    {
        var options = new LatticeOptions
        {
            Http = { Address = "127.0.0.1:8101" },
            Etcd = { Address = "127.0.0.1:2379" },
            Membership = { Provider = "sqlite", Connection = $"Data Source={_folder.File("members.db")}" },
        };

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => StartAsync(options));

        Assert.Contains("Membership.Provider, Http.Address, Etcd.Address", error.Message, StringComparison.Ordinal);
        Assert.Contains($"dotnet add package {Package}", error.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(options.DataDirectory));
    }

    [Fact]
    public async Task It_stores_records_and_names_the_package_when_a_client_or_a_node_needs_etcd()
    {
        await using Application application = await StartAsync(new LatticeOptions());
        await application.WaitUntilLedAsync();
        LatticeClient client = application.Services.GetRequiredService<LatticeClient>();

        await client.PutAsync("order/7", "open");
        var rejected = await Assert.ThrowsAsync<LatticeException>(() => client.Etcd.PutAsync("greeting", "hello"u8.ToArray()));

        Assert.Equal("open", (await client.GetAsync("order/7"))?.Text);
        Assert.Contains(Package, rejected.Message, StringComparison.Ordinal);
        Assert.Empty(await FindProblemsAsync());

        // A node with the endpoint sends its writes to the leader of etcd's keys.
        await application.Services.GetRequiredService<IEtcdHost>().AnswerAsync(new byte[] { 1 });

        await Eventually.HoldsAsync(FindProblemsAsync, problems => problems.Length == 1, Timeout, "the status names the package");

        async Task<string[]> FindProblemsAsync()
        {
            ClusterStatus status = await client.Administration.StatusAsync();
            return [.. status.Nodes.SelectMany(node => node.Problems).Where(text => text.Contains(Package, StringComparison.Ordinal))];
        }
    }

    private Task<Application> StartAsync(LatticeOptions options)
    {
        options.DataDirectory = _folder.File("data");
        return Application.StartAsync(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free());
            silo.Services.AddLatticeClient(client => client.RequestTimeout = Timeout);
            EmbeddedNode.AddTo(silo, options, new NoServerFeatures());
        });
    }
}
