using Lattice.Embedded.Configuration;
using Lattice.Embedded.Membership;
using Lattice.Embedded.Security;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Lattice.Embedded.Embedding;

/// <summary>Reports two configurations of the clustering, of which one would be ignored.</summary>
internal sealed class ClusteringValidator(IMembershipTable table) : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (table is not (ReplicatedMembershipTable or IMovableMembershipTable))
        {
            throw new OrleansConfigurationException(
                $"The application configures the clustering twice: with Membership of AddLattice, and with {table.GetType().Name}. "
                    + "Remove one of them. Without Membership, the silo keeps the application's clustering."
            );
        }
    }
}

/// <summary>Reports a node that would keep its data in the user's folder of a container, which the next deployment replaces.</summary>
internal sealed class ContainerFolderValidator(string folder, ProcessSurroundings process, IHostEnvironment environment)
    : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (process.IsDeployedContainer(environment.IsDevelopment()))
        {
            throw new OrleansConfigurationException(
                "AddLattice needs a DataDirectory in a container, because the next deployment would begin without the data. Mount a "
                    + "volume, and name it: AddLattice(options => options.DataDirectory = \"/data/lattice\"). The data of earlier runs is "
                    + $"in {folder}. If that folder is on a volume already, set DataDirectory to it."
            );
        }
    }
}

/// <summary>Reports a component that would end the silo because of its name.</summary>
/// <param name="services">All services of the silo when it starts.</param>
internal sealed class SiloNameValidator(IServiceCollection services) : IConfigurationValidator
{
    private const string KubernetesAgent = "Orleans.Hosting.Kubernetes.KubernetesClusterAgent";

    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (services.Any(service => !service.IsKeyedService && service.ImplementationType?.FullName == KubernetesAgent))
        {
            throw new OrleansConfigurationException(
                "UseKubernetesHosting declares each silo dead whose name is not that of a pod, but the silos of Lattice nodes have the "
                    + "name node-N. Remove UseKubernetesHosting, and set ClusterId, ServiceId and the addresses yourself. Terminated "
                    + "silos are detected without it."
            );
        }
    }
}

/// <summary>Reports a name that is reserved for nodes, which find each other by it.</summary>
internal sealed class OtherSiloNameValidator(IOptions<SiloOptions> silo) : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (NodeInfo.IsNode(silo.Value.SiloName))
        {
            throw new OrleansConfigurationException(
                $"The silo has the name {silo.Value.SiloName}, which is that of a Lattice node. Set another SiloOptions.SiloName, or call "
                    + "AddLattice instead of JoinLattice to make the silo a node."
            );
        }
    }
}

/// <summary>Reports a gateway on a silo that cannot check the tokens of clients.</summary>
internal sealed class NoGatewayValidator(IOptions<EndpointOptions> endpoints) : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (endpoints.Value.GatewayPort != 0)
        {
            throw new OrleansConfigurationException(
                $"The application opens a gateway at port {endpoints.Value.GatewayPort}, but only Lattice nodes check the tokens of "
                    + "clients, and JoinLattice adds none. Set EndpointOptions.GatewayPort to 0. Clients connect to the nodes."
            );
        }
    }
}

/// <summary>Reports a silo without a node and without credentials that other machines can reach.</summary>
internal sealed class LoopbackOnlyValidator(IOptions<EndpointOptions> endpoints) : IConfigurationValidator
{
    /// <inheritdoc/>
    public void ValidateConfiguration()
    {
        if (ExposureValidator.AddressesOf(endpoints.Value).FirstOrDefault(Exposure.IsReachable) is { } reachable)
        {
            throw new OrleansConfigurationException(
                $"The silo does not start without credentials, because other machines can reach it at {reachable}. Either give Security of "
                    + "JoinLattice the files of the nodes, which 'lattice cert init' creates. Or set Security.Insecure = true, which lets "
                    + "these machines read, change and delete everything."
            );
        }
    }
}
