using Lattice.Bench.Peers.Lattices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Storage;
using StackExchange.Redis;

namespace Lattice.Bench.Peers.GrainStorage;

/// <summary>The silo with the grains, in its own process like that of an application.</summary>
internal static class GrainStorageSilo
{
    public const string Provider = "records";

    /// <summary>Runs until it is cancelled.</summary>
    /// <param name="database">Name of the peer, which determines the provider.</param>
    /// <param name="connection">Connection string of the database.</param>
    /// <param name="siloPort">Port for silos.</param>
    /// <param name="gatewayPort">Port for clients.</param>
    /// <param name="service">Service id of the application.</param>
    /// <param name="cancellation">Stops the silo.</param>
    public static Task RunAsync(
        string database,
        string connection,
        int siloPort,
        int gatewayPort,
        string service,
        CancellationToken cancellation
    )
    {
        HostApplicationBuilder builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(siloPort, gatewayPort).Configure<ClusterOptions>(options => options.ServiceId = service);
            switch (database)
            {
                case GrainStoragePeer.Lattice:
                    silo.AddLatticeGrainStorage(Provider, options => options.Client = LatticeStoreClient.Options(connection));
                    break;
                case GrainStoragePeer.Redis:
                    silo.AddRedisGrainStorage(Provider, options => options.ConfigurationOptions = ConfigurationOptions.Parse(connection));
                    break;
                case GrainStoragePeer.None:
                    silo.Services.AddKeyedSingleton<IGrainStorage>(Provider, new NoStorage());
                    break;
                default:
                    silo.AddAdoNetGrainStorage(Provider, options => (options.Invariant, options.ConnectionString) = ("Npgsql", connection));
                    break;
            }
        });
        return builder.Build().RunAsync(cancellation);
    }
}
