using Lattice.AspNetCore;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Lattice.Client;

/// <summary>Registers services of ASP.NET Core that use the application's <see cref="ILatticeClient"/>.</summary>
public static class LatticeAspNetCoreServices
{
    /// <summary>Registers an <see cref="IDistributedCache"/>, which is also an <see cref="IBufferDistributedCache"/>.</summary>
    /// <param name="services">The services.</param>
    /// <param name="prefix">Prefix of the keys. Null: <c>cache/APPLICATION/</c>, with the <c>ApplicationName</c> of the host.</param>
    /// <param name="clientKey">Key of a keyed client; null: the default client.</param>
    public static IServiceCollection AddLatticeDistributedCache(
        this IServiceCollection services,
        string? prefix = null,
        object? clientKey = null
    )
    {
        if (prefix is not null)
        {
            ArgumentException.ThrowIfNullOrEmpty(prefix);
        }

        services.AddSingleton<IBufferDistributedCache>(provider => new LatticeCache(
            ClientOf(provider, clientKey).WithPrefix(prefix ?? $"cache/{Uri.EscapeDataString(ApplicationName.Of(provider))}/"),
            provider.GetService<TimeProvider>() ?? TimeProvider.System
        ));
        return services.AddSingleton<IDistributedCache>(provider => provider.GetRequiredService<IBufferDistributedCache>());
    }

    /// <summary>Stores the keys of data protection in the cluster. Every reader sees them, unless the builder encrypts them.</summary>
    /// <param name="services">The services.</param>
    /// <param name="prefix">Prefix of the records. No other records may have it.</param>
    /// <param name="clientKey">Key of a keyed client; null: the default client.</param>
    public static IDataProtectionBuilder AddLatticeDataProtection(
        this IServiceCollection services,
        string prefix = "data-protection/",
        object? clientKey = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        IDataProtectionBuilder builder = services.AddDataProtection();
        services.TryAddSingleton<KeyRingOwner>();
        services.AddHostedService(provider => provider.GetRequiredService<KeyRingOwner>());
        services
            .AddOptions<KeyManagementOptions>()
            .Configure<IServiceProvider>(
                (options, provider) =>
                    options.XmlRepository = new LatticeXmlRepository(
                        ClientOf(provider, clientKey).WithPrefix(prefix),
                        provider.GetRequiredService<KeyRingOwner>()
                    )
            );
        return builder;
    }

    /// <summary>Adds a check that reads one key. It succeeds only if the key's group has a majority.</summary>
    /// <param name="builder">The health checks.</param>
    /// <param name="name">Name of the check.</param>
    /// <param name="failureStatus">Status after a failure. Default: unhealthy.</param>
    /// <param name="tags">Tags of the check.</param>
    /// <param name="timeout">Time for the check. Default: the client's request timeout.</param>
    /// <param name="clientKey">Key of a keyed client; null: the default client.</param>
    public static IHealthChecksBuilder AddLattice(
        this IHealthChecksBuilder builder,
        string name = "lattice",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null,
        object? clientKey = null
    ) =>
        builder.Add(
            new HealthCheckRegistration(
                name,
                provider => new LatticeHealthCheck(ClientOf(provider, clientKey)),
                failureStatus,
                tags,
                timeout
            )
        );

    private static ILatticeClient ClientOf(IServiceProvider provider, object? key) =>
        provider.GetKeyedService<ILatticeClient>(key)
        ?? throw new InvalidOperationException(
            key is null
                ? "No Lattice client is registered. Call AddLatticeClient."
                : $"No Lattice client has the key '{key}'. Call AddKeyedLatticeClient."
        );
}
