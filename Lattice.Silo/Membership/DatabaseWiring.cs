using Lattice.Embedded.Membership;
using Lattice.Grains;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.MembershipService;
using Orleans.Storage;

namespace Lattice.Silo.Membership;

/// <summary>Adds a membership database to a silo. It is used until the membership is moved to the system group.</summary>
internal static class DatabaseWiring
{
    public static void AddTo(ISiloBuilder silo, NodeSettings settings)
    {
        silo.UseAdoNetClustering(o =>
        {
            o.Invariant = MembershipDatabase.Invariant(settings.Membership.Provider);
            o.ConnectionString = MembershipDatabase.RunningConnection(settings.Membership);
        });
        silo.AddAdoNetGrainStorage(MovableGrainStorage.DatabaseName, o =>
        {
            o.Invariant = MembershipDatabase.Invariant(settings.Membership.Provider);
            o.ConnectionString = MembershipDatabase.RunningConnection(settings.Membership);
            o.GrainStorageSerializer = new GrainStateJson();
        });

        // The rows have the service id. An application may have another one than the name of the cluster.
        IOptions<ClusterOptions> owner = Options.Create(
            new ClusterOptions { ClusterId = settings.Cluster.Name, ServiceId = settings.Cluster.Name }
        );
        silo.Services.AddKeyedSingleton<IGrainStorage>(MovableGrainStorage.DatabaseName, (services, _) =>
            ActivatorUtilities.CreateInstance<AdoNetGrainStorage>(
                services,
                Options.Create(
                    services.GetRequiredService<IOptionsMonitor<AdoNetGrainStorageOptions>>().Get(MovableGrainStorage.DatabaseName)
                ),
                owner,
                MovableGrainStorage.DatabaseName
            )
        );
        silo.Services.AddKeyedSingleton<IGrainStorage>(LatticeStorage.Name, static (services, _) =>
            ActivatorUtilities.CreateInstance<MovableGrainStorage>(services)
        );
        silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(services => new MembershipTableLock(
            settings,
            services.GetRequiredService<TimeProvider>()
        ));
        silo.Services.AddSingleton(services => new MembershipRestorer(
            settings.Membership,
            services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId
        ));
        silo.Services.AddSingleton(services =>
            ActivatorUtilities.CreateInstance<ResilientMembershipTable>(
                services,
                ActivatorUtilities.CreateInstance<AdoNetClusteringTable>(services),
                () => services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot
            )
        );
        silo.Services.AddSingleton<MovableMembershipTable>();
        silo.Services.AddSingleton<IMovableMembershipTable>(services => services.GetRequiredService<MovableMembershipTable>());
        silo.Services.AddSingleton<IMembershipTable>(services => services.GetRequiredService<MovableMembershipTable>());
        silo.Services.AddHostedService<MembershipDatabaseWatch>();
    }
}
