using Lattice.Aspire.Client;
using Lattice.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Microsoft.Extensions.Hosting;

/// <summary>Connects an application in Aspire to a Lattice cluster.</summary>
public static class AspireLatticeExtensions
{
    private const string DefaultSection = "Aspire:Lattice:Client";

    /// <summary>
    /// Adds a <see cref="LatticeClient"/> with a health check and traces. It connects on first use.
    /// </summary>
    /// <remarks>
    /// Settings are read from <c>Aspire:Lattice:Client</c>, then from <c>Aspire:Lattice:Client:NAME</c>, and
    /// <see cref="LatticeClientOptions"/> from <c>ClientOptions</c> in both.
    /// </remarks>
    /// <param name="builder">The application's builder.</param>
    /// <param name="connectionName">Name of the connection string, which is that of the resource in the AppHost.</param>
    /// <param name="configureSettings">Changes the settings after they were read from the configuration.</param>
    /// <param name="configureOptions">Changes the client's options after they were read from the configuration.</param>
    /// <exception cref="InvalidOperationException">There is no connection string, or the client was added before.</exception>
    public static void AddLatticeClient(
        this IHostApplicationBuilder builder,
        string connectionName,
        Action<LatticeClientSettings>? configureSettings = null,
        Action<LatticeClientOptions>? configureOptions = null
    ) => builder.AddClient(connectionName, key: null, configureSettings, configureOptions);

    /// <summary>Adds a <see cref="LatticeClient"/> for one of several clusters, as a keyed service.</summary>
    /// <param name="builder">The application's builder.</param>
    /// <param name="name">Name of the connection string and key of the client, for <c>[FromKeyedServices("orders")]</c>.</param>
    /// <param name="configureSettings">Changes the settings after they were read from the configuration.</param>
    /// <param name="configureOptions">Changes the client's options after they were read from the configuration.</param>
    /// <inheritdoc cref="AddLatticeClient" path="/remarks|/exception"/>
    public static void AddKeyedLatticeClient(
        this IHostApplicationBuilder builder,
        string name,
        Action<LatticeClientSettings>? configureSettings = null,
        Action<LatticeClientOptions>? configureOptions = null
    ) => builder.AddClient(name, key: name, configureSettings, configureOptions);

    private static void AddClient(
        this IHostApplicationBuilder builder,
        string connectionName,
        string? key,
        Action<LatticeClientSettings>? configureSettings,
        Action<LatticeClientOptions>? configureOptions
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        string healthCheck = key is null ? "Lattice" : $"Lattice_{key}";
        if (!builder.Properties.TryAdd(healthCheck, connectionName))
        {
            throw new InvalidOperationException(
                $"The application already has the Lattice client '{builder.Properties[healthCheck]}'. Add it once, and clients of "
                    + "further clusters with AddKeyedLatticeClient."
            );
        }

        IConfigurationSection common = builder.Configuration.GetSection(DefaultSection);
        IConfigurationSection own = common.GetSection(connectionName);
        var settings = new LatticeClientSettings();
        common.Bind(settings);
        own.Bind(settings);
        settings.ConnectionString = builder.Configuration.GetConnectionString(connectionName) ?? settings.ConnectionString;
        configureSettings?.Invoke(settings);
        if (string.IsNullOrWhiteSpace(settings.ConnectionString))
        {
            throw new InvalidOperationException(
                $"There is no connection string '{connectionName}'. In the AppHost, add WithReference to this application, or set "
                    + $"ConnectionStrings:{connectionName} to the HOST:PORT of the cluster's gateways, separated by commas."
            );
        }

        IConfiguration client = new ConfigurationBuilder()
            .AddConfiguration(common.GetSection("ClientOptions"))
            .AddConfiguration(own.GetSection("ClientOptions"))
            .AddInMemoryCollection([new("ConnectionString", settings.ConnectionString)])
            .Build();
        if (key is null)
        {
            builder.Services.AddLatticeClient(client);
        }
        else
        {
            builder.Services.AddKeyedLatticeClient(key, client);
        }

        if (configureOptions is not null)
        {
            builder.Services.Configure(key ?? Options.Options.DefaultName, configureOptions);
        }

        if (!settings.DisableTracing)
        {
            builder.Services.AddOpenTelemetry().WithTracing(tracing => tracing.AddSource(ClientActivity.SourceName, ClientTelemetry.Name));
        }

        if (!settings.DisableMetrics)
        {
            builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter(ClientTelemetry.Name));
        }

        if (!settings.DisableHealthChecks)
        {
            builder
                .Services.AddHealthChecks()
                .Add(
                    new HealthCheckRegistration(
                        healthCheck,
                        services => new LatticeHealthCheck(ApplicationClient.Find(services, key)!),
                        failureStatus: null,
                        tags: null
                    )
                );
        }
    }
}
