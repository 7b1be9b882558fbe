using Lattice.Client;
using Microsoft.Extensions.Configuration;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>The methods of <see cref="LatticeClientServices"/>, for programs that do not import <c>Lattice.Client</c>.</summary>
/// <remarks>They are generic so that a call is not ambiguous in a program that imports both namespaces.</remarks>
public static class LatticeServiceCollectionExtensions
{
    /// <inheritdoc cref="LatticeClientServices.AddLatticeClient(IServiceCollection)"/>
    public static IServiceCollection AddLatticeClient<TServices>(this TServices services)
        where TServices : IServiceCollection => LatticeClientServices.AddLatticeClient(services);

    /// <inheritdoc cref="LatticeClientServices.AddLatticeClient(IServiceCollection, Action{LatticeClientOptions})"/>
    public static IServiceCollection AddLatticeClient<TServices>(this TServices services, Action<LatticeClientOptions> configure)
        where TServices : IServiceCollection => LatticeClientServices.AddLatticeClient(services, configure);

    /// <inheritdoc cref="LatticeClientServices.AddLatticeClient(IServiceCollection, IConfiguration)"/>
    public static IServiceCollection AddLatticeClient<TServices>(this TServices services, IConfiguration configuration)
        where TServices : IServiceCollection => LatticeClientServices.AddLatticeClient(services, configuration);

    /// <inheritdoc cref="LatticeClientServices.AddKeyedLatticeClient(IServiceCollection, string, Action{LatticeClientOptions})"/>
    public static IServiceCollection AddKeyedLatticeClient<TServices>(
        this TServices services,
        string key,
        Action<LatticeClientOptions> configure
    )
        where TServices : IServiceCollection => LatticeClientServices.AddKeyedLatticeClient(services, key, configure);

    /// <inheritdoc cref="LatticeClientServices.AddKeyedLatticeClient(IServiceCollection, string, IConfiguration)"/>
    public static IServiceCollection AddKeyedLatticeClient<TServices>(this TServices services, string key, IConfiguration configuration)
        where TServices : IServiceCollection => LatticeClientServices.AddKeyedLatticeClient(services, key, configuration);
}
