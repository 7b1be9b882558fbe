using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// Registers clients in an application's services, as <see cref="LatticeClient"/> and <see cref="ILatticeClient"/>. Other components
/// can change the options with <c>Configure&lt;LatticeClientOptions&gt;</c> and <c>PostConfigure&lt;LatticeClientOptions&gt;</c>. The
/// options of a keyed client have its key as name.
/// </summary>
public static class LatticeServiceCollectionExtensions
{
    /// <summary>
    /// Adds a client as a singleton. It connects on first use, unless <see cref="LatticeClientOptions.ConnectOnStart"/> is set, and
    /// is closed when the host is disposed. Invalid options prevent the start of the host.
    /// </summary>
    public static IServiceCollection AddLatticeClient(this IServiceCollection services, Action<LatticeClientOptions> configure) =>
        services.AddClient(key: null, configure);

    /// <summary>Adds a client of the Lattice node in this process, for silos with <c>AddLattice</c>.</summary>
    /// <inheritdoc cref="AddLatticeClient(IServiceCollection, Action{LatticeClientOptions})"/>
    public static IServiceCollection AddLatticeClient(this IServiceCollection services) => services.AddLatticeClient(static _ => { });

    /// <summary>Adds a client whose options are in the configuration.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configuration">
    /// Section with the names of <see cref="LatticeClientOptions"/>, or a connection string <c>host:port,host:port</c>. It is read
    /// once.
    /// </param>
    /// <returns>The same services.</returns>
    /// <inheritdoc cref="AddLatticeClient(IServiceCollection, Action{LatticeClientOptions})"/>
    public static IServiceCollection AddLatticeClient(this IServiceCollection services, IConfiguration configuration) =>
        services.AddClient(key: null, options => ClientConfiguration.Bind(configuration, options));

    /// <summary>Adds a client for one of several clusters, as a keyed service.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="key">Key of the client, for <c>[FromKeyedServices("orders")]</c>.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The same services.</returns>
    /// <inheritdoc cref="AddLatticeClient(IServiceCollection, Action{LatticeClientOptions})"/>
    public static IServiceCollection AddKeyedLatticeClient(
        this IServiceCollection services,
        string key,
        Action<LatticeClientOptions> configure
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        return services.AddClient(key, configure);
    }

    /// <summary>Adds a client for one of several clusters, as a keyed service, whose options are in the configuration.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="key">Key of the client, for <c>[FromKeyedServices("orders")]</c>.</param>
    /// <param name="configuration">
    /// Section with the names of <see cref="LatticeClientOptions"/>, or a connection string <c>host:port,host:port</c>. It is read
    /// once.
    /// </param>
    /// <returns>The same services.</returns>
    /// <inheritdoc cref="AddLatticeClient(IServiceCollection, Action{LatticeClientOptions})"/>
    public static IServiceCollection AddKeyedLatticeClient(this IServiceCollection services, string key, IConfiguration configuration) =>
        services.AddKeyedLatticeClient(key, options => ClientConfiguration.Bind(configuration, options));

    private static IServiceCollection AddClient(this IServiceCollection services, string? key, Action<LatticeClientOptions> configure)
    {
        string name = key ?? Options.Options.DefaultName;
        services
            .AddOptions<LatticeClientOptions>(name)
            .Configure<IServiceProvider>((options, provider) => options.LoggerFactory = provider.GetService<ILoggerFactory>())
            .Configure(configure);

        // A null key registers a service without one.
        services.AddKeyedSingleton(key, (provider, _) => Create(provider, name));
        services.AddKeyedSingleton<ILatticeClient>(key, (provider, _) => Find(provider, key));
        services.AddSingleton<IHostedService>(provider => new ClientStart(provider, key));
        return services;
    }

    private static LatticeClient Find(IServiceProvider provider, string? key) =>
        key is null ? provider.GetRequiredService<LatticeClient>() : provider.GetRequiredKeyedService<LatticeClient>(key);

    private static LatticeClient Create(IServiceProvider provider, string name)
    {
        try
        {
            return new LatticeClient(provider.GetRequiredService<IOptionsMonitor<LatticeClientOptions>>().Get(name));
        }
        catch (ArgumentException e) when (name.Length > 0)
        {
            throw new ArgumentException($"The Lattice client '{name}' has invalid options. {e.Message}", e);
        }
    }

    /// <summary>
    /// Creates the client when the host starts, which checks its options, and connects it if this is required. A client that a test has
    /// replaced needs neither.
    /// </summary>
    private sealed class ClientStart(IServiceProvider provider, string? key) : IHostedService
    {
        private readonly LatticeClient? _client = ApplicationClient.Find(provider, key) as LatticeClient;

        private bool ConnectsOnStart => provider.GetRequiredService<IOptionsMonitor<LatticeClientOptions>>().Get(key).ConnectOnStart;

        public Task StartAsync(CancellationToken cancellationToken) =>
            _client is not null && ConnectsOnStart ? _client.ConnectAsync(cancellationToken) : Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
