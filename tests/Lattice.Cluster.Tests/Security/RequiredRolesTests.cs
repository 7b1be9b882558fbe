using Lattice.Client;
using Lattice.Embedded.Security;
using Lattice.Grains.Access;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Roles that an application's grains require, on a node with tokens.</summary>
public sealed class RequiredRolesTests : IDisposable
{
    private readonly TestFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_role_of_an_interface_or_a_class_applies_to_inherited_methods()
    {
        var tokens = new TokenFile(_folder.File("tokens.json"));
        string writer = tokens.Create("writer", LatticeRole.Write, expires: null, DateTimeOffset.UtcNow);
        string reader = tokens.Create("reader", LatticeRole.Read, expires: null, DateTimeOffset.UtcNow);
        await File.WriteAllTextAsync(_folder.File("secret"), "a secret of a whole cluster");
        await using var cluster = new InProcessCluster(nodes: 1);
        var security = new SecuritySettings(tokens.Path, OperatorTokenFile: "", _folder.File("secret"), Tls: null, HttpSecurity.Plain);
        NodeSettings settings = cluster.Settings(1) with { Security = security };
        await using InProcessNode node = await InProcessNode.StartAsync(settings);
        using IHost asWriter = await ConnectAsync(settings, writer);
        using IHost asReader = await ConnectAsync(settings, reader);

        IClusterClient writes = asWriter.Services.GetRequiredService<IClusterClient>();
        await AssertRefusedAsync(() => writes.GetGrain<IPayroll>(1).Count());
        await AssertRefusedAsync(() => writes.GetGrain<ICounted>(1, typeof(PayrollGrain).FullName).Count());
        await AssertRefusedAsync(() => writes.GetGrain<ILedger>(1).Close());
        Assert.Equal(1, await writes.GetGrain<ILedger>(1).Count());
        Assert.Equal(1, await asReader.Services.GetRequiredService<IClusterClient>().GetGrain<ICatalogue>(1).Count());

        await asWriter.StopAsync();
        await asReader.StopAsync();
    }

    private static async Task AssertRefusedAsync(Func<Task> call) =>
        Assert.Equal(AccessRefusal.RoleTooLow, (await Assert.ThrowsAsync<AccessRefusedException>(call)).Refusal);

    private static async Task<IHost> ConnectAsync(NodeSettings settings, string token)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(System.Net.IPEndPoint.Parse(settings.Self.Gateway));
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (settings.Cluster.Name, settings.Cluster.Name));
            client.UseLatticeCredentials(token);
        });
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }
}

/// <summary>A method that several grains inherit and that requires no role itself.</summary>
public interface ICounted : IGrainWithIntegerKey
{
    Task<int> Count();
}

[RequiresRole(LatticeRole.Admin)]
public interface IPayroll : ICounted;

[RequiresRole(LatticeRole.Read)]
public interface ICatalogue : ICounted;

public interface ILedger : ICounted
{
    Task Close();
}

public sealed class PayrollGrain : Grain, IPayroll
{
    public Task<int> Count() => Task.FromResult(1);
}

public sealed class CatalogueGrain : Grain, ICatalogue
{
    public Task<int> Count() => Task.FromResult(1);
}

public sealed class LedgerGrain : Grain, ILedger
{
    public Task<int> Count() => Task.FromResult(1);

    [RequiresRole(LatticeRole.Admin)]
    public Task Close() => Task.CompletedTask;
}
