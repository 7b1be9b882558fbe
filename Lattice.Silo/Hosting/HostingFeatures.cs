using Lattice.Embedded.Hosting;
using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;
using Lattice.Silo.Configuration;
using Lattice.Silo.Etcd;
using Lattice.Silo.Hosting;
using Lattice.Silo.HttpApi;
using Lattice.Silo.Membership;
using Microsoft.Extensions.DependencyInjection;

[assembly: ServerFeatures(typeof(HostingFeatures))]

namespace Lattice.Silo.Hosting;

/// <summary>What this package adds to a node.</summary>
internal sealed class HostingFeatures : IServerFeatures
{
    public string? FindMistake(MembershipSettings membership) => ConnectionText.FindMistake(membership);

    public void PrepareDatabaseAtStart(IServiceCollection services, NodeSettings settings) =>
        services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(new MembershipPreparation(settings));

    public void AddTo(ISiloBuilder silo, NodeSettings settings)
    {
        if (settings.Membership.Provider != MembershipProvider.Lattice)
        {
            DatabaseWiring.AddTo(silo, settings);
        }

        silo.Services.AddSingleton<EtcdHost>();
        silo.Services.AddSingleton<IEtcdHost>(services => services.GetRequiredService<EtcdHost>());
        silo.Services.AddSingleton<IEtcdCalls>(services => services.GetRequiredService<EtcdHost>());
        silo.Services.AddSingleton<IRebuildParticipant>(services => services.GetRequiredService<EtcdHost>());
        silo.Services.AddHostedService(services => services.GetRequiredService<EtcdHost>());
        silo.Services.AddHostedService<HttpApiHost>();
    }

    public int FindLatestGeneration(NodeSettings settings, string clusterId) => MembershipDatabase.LatestGeneration(settings, clusterId);
}
