using System.Collections.Concurrent;
using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests;

/// <summary>Runs an application on Orleans' <see cref="TestCluster"/>, with its membership and its providers in Lattice.</summary>
internal sealed class TestSilos : ISiloConfigurator, IClientBuilderConfigurator
{
    private const string Key = "TestSilos";

    // TestCluster creates its configurators itself, and passes them only text.
    private static readonly ConcurrentDictionary<string, Setup> Setups = new();

    public static async Task<TestCluster> StartAsync(
        ILatticeClient lattice,
        string service,
        Action<ISiloBuilder> silo,
        Action<IClientBuilder>? client = null,
        short silos = 1,
        string? clusterId = null,
        bool hasOwnMembership = false
    )
    {
        var builder = new TestClusterBuilder(silos);
        (builder.Options.ServiceId, builder.Options.UseTestClusterMembership, builder.Options.ConfigureFileLogging) = (
            service,
            hasOwnMembership,
            false
        );
        builder.Options.ClusterId = clusterId ?? builder.Options.ClusterId;
        Setups[builder.Properties[Key] = $"{Guid.NewGuid()}"] = new Setup(lattice, silo, client, hasOwnMembership);
        TestCluster cluster = builder.AddSiloBuilderConfigurator<TestSilos>().AddClientBuilderConfigurator<TestSilos>().Build();
        await cluster.DeployAsync();
        return cluster;
    }

    public void Configure(ISiloBuilder siloBuilder)
    {
        Setup setup = Setups[siloBuilder.Configuration[Key]!];
        siloBuilder.Services.AddSingleton(setup.Lattice);
        siloBuilder.Configure<ReminderOptions>(o => o.MinimumReminderPeriod = TimeSpan.FromSeconds(1));
        setup.Silo(setup.HasOwnMembership ? siloBuilder : siloBuilder.UseLatticeClustering());
    }

    public void Configure(IConfiguration configuration, IClientBuilder clientBuilder)
    {
        Setup setup = Setups[configuration[Key]!];
        clientBuilder.Services.AddSingleton(setup.Lattice);
        if (!setup.HasOwnMembership)
        {
            clientBuilder.UseLatticeClustering();
        }

        setup.Client?.Invoke(clientBuilder);
    }

    private sealed record Setup(ILatticeClient Lattice, Action<ISiloBuilder> Silo, Action<IClientBuilder>? Client, bool HasOwnMembership);
}
