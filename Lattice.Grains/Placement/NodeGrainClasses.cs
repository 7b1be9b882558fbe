using System.Reflection;
using Lattice.Node.Routing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Configuration;

[assembly: TypeManifestProvider(typeof(Lattice.Grains.Placement.NodeGrainClasses))]

namespace Lattice.Grains.Placement;

/// <summary>
/// Hides Lattice's grain classes on silos that are not nodes. Orleans registers the grain classes of all referenced assemblies,
/// and would place Lattice's grains on every silo that runs the same program, also without <c>AddLattice</c>.
/// </summary>
/// <param name="services">Services of the silo or client.</param>
public sealed class NodeGrainClasses(IServiceProvider services) : ITypeManifestProvider
{
    private static Assembly Own => typeof(NodeGrainClasses).Assembly;

    /// <inheritdoc/>
    public void Configure(TypeManifestOptions options)
    {
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IOwnRequests)) != false)
        {
            return;
        }

        // The generated provider adds the classes. It may come later, and does nothing the second time.
        foreach (TypeManifestProviderAttribute other in Own.GetCustomAttributes<TypeManifestProviderAttribute>())
        {
            if (other.ProviderType != GetType())
            {
                ((ITypeManifestProvider)Activator.CreateInstance(other.ProviderType)!).Configure(options);
            }
        }

        options.InterfaceImplementations.RemoveWhere(type => type.Assembly == Own && typeof(IGrain).IsAssignableFrom(type));
    }
}
