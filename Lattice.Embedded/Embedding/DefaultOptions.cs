using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Lattice.Embedded.Embedding;

/// <summary>Configures options before all others, so that the application's values take precedence in any order of calls.</summary>
internal static class DefaultOptions
{
    public static void SetDefault<TOptions>(this IServiceCollection services, Action<TOptions> configure)
        where TOptions : class => services.SetDefault(new ConfigureOptions<TOptions>(configure));

    public static void SetDefault<TOptions>(this IServiceCollection services, IConfigureOptions<TOptions> configure)
        where TOptions : class => services.Insert(0, ServiceDescriptor.Singleton(configure));
}
