using Lattice.Embedded.Configuration;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Embedded.Hosting;

/// <summary>The parts of a node that need ASP.NET or the library of a database. The package LatticeKv.Hosting has them.</summary>
internal interface IServerFeatures
{
    /// <inheritdoc cref="ConnectionCheck"/>
    string? FindMistake(MembershipSettings membership);

    /// <summary>Creates the missing tables of the membership database when the silo starts.</summary>
    void PrepareDatabaseAtStart(IServiceCollection services, NodeSettings settings);

    /// <summary>Adds the membership database, the HTTP API and etcd's layer, as far as the settings have them.</summary>
    /// <exception cref="OrleansConfigurationException">The application lacks the package for a setting.</exception>
    void AddTo(ISiloBuilder silo, NodeSettings settings);

    /// <summary>Returns the highest generation of this node's silo in the membership database; 0 if none is known.</summary>
    int FindLatestGeneration(NodeSettings settings, string clusterId);
}

/// <summary>Registers the <see cref="IServerFeatures"/> of an assembly, so that an application only has to reference it.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class ServerFeaturesAttribute(Type implementation) : Attribute
{
    public Type Implementation => implementation;
}
