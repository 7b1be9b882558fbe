using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Hosting;

internal static class ServiceEntries
{
    /// <summary>Adds a service that this project uses by its class, and the projects above it by an interface.</summary>
    public static IServiceCollection AddWithEntry<TService, TEntry>(this IServiceCollection services)
        where TService : class, TEntry
        where TEntry : class =>
        services.AddSingleton<TService>().AddSingleton<TEntry>(static provided => provided.GetRequiredService<TService>());
}
