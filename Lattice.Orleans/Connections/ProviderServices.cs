using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Serialization;

namespace Lattice.Orleans.Connections;

/// <summary>Registers what all providers have in common.</summary>
internal static class ProviderServices
{
    /// <summary>Adds the options of a provider, and their check at the start.</summary>
    /// <param name="services">Services of the silo or client.</param>
    /// <param name="name">Name of the options.</param>
    /// <param name="provider">Description of the provider for error messages.</param>
    /// <param name="configure">Sets the options.</param>
    public static void AddProviderOptions<TOptions>(
        this IServiceCollection services,
        string name,
        string provider,
        Action<TOptions>? configure
    )
        where TOptions : LatticeProviderOptions
    {
        if (configure is not null)
        {
            services.Configure(name, configure);
        }

        services.TryAddSingleton<ProviderClients>();
        services.TryAddSingleton<SiloWarnings>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IIncomingGrainCallFilter, GrainCalls>());

        // The caller of a grain whose state is unreadable would otherwise learn only that Orleans cannot send the exception.
        services.Configure<ExceptionSerializationOptions>(options => options.SupportedNamespacePrefixes.Add("Newtonsoft.Json"));
        services.AddTransient<IConfigurationValidator>(provided => new ProviderOptionsValidator(
            provided.GetRequiredService<ProviderClients>(),
            provided.GetProviderOptions<TOptions>(name),
            provider
        ));
    }

    /// <summary>Returns the options of a provider.</summary>
    public static TOptions GetProviderOptions<TOptions>(this IServiceProvider services, string name)
        where TOptions : LatticeProviderOptions => services.GetRequiredService<IOptionsMonitor<TOptions>>().Get(name);
}
