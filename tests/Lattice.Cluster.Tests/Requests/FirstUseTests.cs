using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Cluster.Tests.Requests;

/// <summary>A client that an application registers connects to real nodes on first use.</summary>
public sealed class FirstUseTests
{
    private const int Fast = 1 << 30;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Concurrent_first_calls_share_one_connection()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        using var link = new SlowLink(cluster.Settings(1).Self.Gateway, Fast, hasOtherPort: true);
        await using ServiceProvider services = Services(options => options.Gateways.Add(link.Address));
        ILatticeClient client = services.GetRequiredService<ILatticeClient>();
        Assert.Empty(link.FirstBytes);

        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => client.PutAsync($"key/{i}", "value")));

        Assert.Single(link.FirstBytes);
    }

    [Theory]
    [InlineData("dev", null, true)]
    [InlineData("lattice", null, true)]
    [InlineData("shop", null, false)]
    [InlineData("dev", "lattice", false)]
    public async Task Only_a_cluster_that_nobody_named_needs_no_name_but_a_connection_string_reaches_any(
        string name,
        string? given,
        bool connects
    )
    {
        await using var cluster = new InProcessCluster(nodes: 1) { Configure = settings => settings with { Name = name } };
        await cluster.StartAsync();
        string gateway = cluster.Settings(1).Self.Gateway;
        await using LatticeClient any = await LatticeClient.ConnectAsync($"{gateway}, {gateway}");
        var options = new LatticeClientOptions { Gateways = { gateway }, RequestTimeout = connects ? Timeout : TimeSpan.FromSeconds(1) };
        if (given is not null)
        {
            options.ClusterName = given;
        }

        Exception? failure = await Record.ExceptionAsync(async () => await (await LatticeClient.ConnectAsync(options)).DisposeAsync());

        Assert.Equal(connects ? null : typeof(LatticeUnavailableException), failure?.GetType());
        Assert.Equal(name, (await any.Administration.StatusAsync()).Name);
    }

    [Fact]
    public async Task After_a_failed_call_the_next_one_connects()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await using ServiceProvider services = Services(options =>
        {
            options.Gateways.Add(cluster.Settings(1).Self.Gateway);
            options.RequestTimeout = TimeSpan.FromSeconds(1);
        });
        ILatticeClient client = services.GetRequiredService<ILatticeClient>();
        await Assert.ThrowsAsync<LatticeUnavailableException>(() => client.GetAsync("key"));

        await cluster.StartAsync();

        await Eventually.HoldsAsync(() => client.PutAsync("key", "value"), revision => revision > 0, Timeout, "the client writes");
    }

    [Fact]
    public async Task After_a_rejection_the_next_call_connects_with_the_renewed_certificate()
    {
        using var certificates = new TestCertificates();
        using var folder = new TestFolder();
        await using var cluster = new InProcessCluster(nodes: 1);
        TlsSettings issued = certificates.Issue("client", TimeSpan.FromDays(90));
        var security = new SecuritySettings("", "", "", certificates.Issue("node", TimeSpan.FromDays(90)), HttpSecurity.Plain);
        await using InProcessNode node = await InProcessNode.StartAsync(cluster.Settings(1) with { Security = security });
        await using ServiceProvider services = Services(options =>
        {
            options.Gateways.Add(cluster.Settings(1).Self.Gateway);
            options.RequestTimeout = Timeout;
            options.Tls = new LatticeTls(folder.File("later.pem"), folder.File("later.key"), issued.AuthorityFile);
        });
        ILatticeClient client = services.GetRequiredService<ILatticeClient>();
        await Assert.ThrowsAsync<LatticeAccessException>(() => client.GetAsync("key"));

        File.Copy(issued.KeyFile, folder.File("later.key"));
        File.Copy(issued.CertificateFile, folder.File("later.pem"));

        Assert.Null(await client.GetAsync("key"));
    }

    [Fact]
    public async Task A_silo_with_a_client_of_itself_starts_in_any_order_of_registration()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Logging.SetMinimumLevel(LogLevel.Critical);
        builder.Services.AddLatticeClient(options =>
        {
            options.ClusterName = "test";
            options.Gateways.Add(settings.Self.Gateway);
        });
        builder.UseOrleans(silo => silo.AddLattice(settings));
        using IHost host = builder.Build();
        await host.StartAsync();

        Assert.NotEqual(0UL, await host.Services.GetRequiredService<ILatticeClient>().PutAsync("key", "value"));

        await host.StopAsync();
    }

    private static ServiceProvider Services(Action<LatticeClientOptions> configure) =>
        new ServiceCollection()
            .AddLatticeClient(options =>
            {
                options.ClusterName = "test";
                configure(options);
            })
            .BuildServiceProvider();
}
