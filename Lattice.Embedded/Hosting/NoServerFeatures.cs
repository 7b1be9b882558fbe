using Lattice.Node.Hosting;
using Lattice.Protocol.Calls;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Embedded.Hosting;

/// <summary>Stands in for the package LatticeKv.Hosting, and refuses the settings that need it.</summary>
internal sealed class NoServerFeatures : IServerFeatures
{
    public string? FindMistake(MembershipSettings membership) => null;

    public void PrepareDatabaseAtStart(IServiceCollection services, NodeSettings settings)
    {
        // AddTo refuses a database.
    }

    public void AddTo(ISiloBuilder silo, NodeSettings settings)
    {
        if (FindUnsupported(settings).ToArray() is [_, ..] unsupported)
        {
            throw new OrleansConfigurationException(
                "The application lacks the package LatticeKv.Hosting, which these options of AddLattice need: "
                    + $"{string.Join(", ", unsupported)}. Run 'dotnet add package LatticeKv.Hosting', or remove them."
            );
        }

        silo.Services.AddSingleton<MissingEtcd>();
        silo.Services.AddSingleton<IEtcdHost>(services => services.GetRequiredService<MissingEtcd>());
        silo.Services.AddSingleton<IEtcdCalls>(services => services.GetRequiredService<MissingEtcd>());
    }

    public int FindLatestGeneration(NodeSettings settings, string clusterId) => 0;

    private static IEnumerable<string> FindUnsupported(NodeSettings settings)
    {
        if (settings.Membership.Provider != MembershipProvider.Lattice)
        {
            yield return "Membership.Provider";
        }

        if (settings.Http.Address.Length > 0)
        {
            yield return "Http.Address";
        }

        if (settings.Etcd.Address.Length > 0)
        {
            yield return "Etcd.Address";
        }
    }
}
