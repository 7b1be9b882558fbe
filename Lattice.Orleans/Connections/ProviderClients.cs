using System.Collections.Concurrent;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Lattice.Orleans.Connections;

/// <summary>Provides each provider with its client: one of the application, or a separate one that connects on first use.</summary>
internal sealed class ProviderClients(IServiceProvider services) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<LatticeClientOptions, Lazy<Task<LatticeClient>>> _separate = new();
    private readonly ConcurrentDictionary<string, ProviderClient?> _shared = new();
    private readonly Lazy<string[]> _replacedGateways = new(() => FindReplacedGateways(services));
    private readonly GrainCalls _calls = new(services);

    // Only a silo that stores data has one.
    private readonly ServiceOwner? _owner = services.GetService<ServiceOwner>() is { IsNeeded: true } owner ? owner : null;
    private readonly ConcurrentDictionary<LatticeProviderOptions, bool> _admitted = new();

    public ClosedGrains Closed { get; } = new();

    /// <summary>Returns the provider's client, once it is known that the data belongs to this application.</summary>
    /// <exception cref="LatticeException">The cluster is unavailable. The next call tries again.</exception>
    /// <exception cref="OrleansConfigurationException">The data belongs to another application.</exception>
    public ValueTask<ILatticeClient> GetAsync(LatticeProviderOptions options) =>
        _owner is null || options is LatticeClusteringOptions or LatticeGrainDirectoryOptions || _admitted.ContainsKey(options)
            ? GetForReadingAsync(options)
            : AdmitAsync(_owner, options);

    /// <summary>Returns the provider's client without a check of the owner, which may write.</summary>
    /// <exception cref="LatticeException">The separate client cannot connect. The next call tries again.</exception>
    public ValueTask<ILatticeClient> GetForReadingAsync(LatticeProviderOptions options) =>
        options.Client is { } separate && !IsOfReplacedCluster(separate) ? ConnectAsync(separate)
        : FindShared(options) is { } shared ? new ValueTask<ILatticeClient>(shared)
        : throw new InvalidOperationException("The application has no LatticeClient. Add one with AddLatticeClient.");

    /// <summary>Returns the <see cref="ApplicationClient"/>; null if there is none.</summary>
    public ILatticeClient? FindShared(LatticeProviderOptions options) =>
        _shared.GetOrAdd(
            options.Client is null ? options.ServiceKey ?? "" : "",
            static (key, self) => self.FindShared(key is "" ? null : key),
            this
        );

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (Lazy<Task<LatticeClient>> connection in _separate.Values)
        {
            // A failed connection has closed its client.
            await ((Task)connection.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (connection.Value.IsCompletedSuccessfully)
            {
                await (await connection.Value.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private static string[] FindReplacedGateways(IServiceProvider services) =>
        services.GetService<IOptions<LatticeClientOptions>>()?.Value is { Gateways.Count: > 0 } own
        && ApplicationClient.IsReplaced(services)
            ? [.. own.Gateways]
            : [];

    /// <summary>Under Aspire, the providers get clients of their own from the connection string of the application's client.</summary>
    private bool IsOfReplacedCluster(LatticeClientOptions separate) =>
        _replacedGateways.Value is [_, ..] replaced && separate.Gateways.Intersect(replaced).Any();

    private ProviderClient? FindShared(string? key) =>
        ApplicationClient.Find(services, key) is { } client ? new(client, _calls, Closed) : null;

    private async ValueTask<ILatticeClient> AdmitAsync(ServiceOwner owner, LatticeProviderOptions options)
    {
        ILatticeClient lattice = await GetForReadingAsync(options).ConfigureAwait(false);
        await owner.RequireAsync(lattice).ConfigureAwait(false);
        _admitted[options] = true;
        return lattice;
    }

    private async ValueTask<ILatticeClient> ConnectAsync(LatticeClientOptions options)
    {
        Lazy<Task<LatticeClient>> connection = _separate.GetOrAdd(
            options,
            static (options, self) => new Lazy<Task<LatticeClient>>(() => self.OpenAsync(options)),
            this
        );
        try
        {
            return new ProviderClient(await connection.Value.ConfigureAwait(false), _calls, Closed);
        }
        catch
        {
            _separate.TryRemove(KeyValuePair.Create(options, connection));
            throw;
        }
    }

    private Task<LatticeClient> OpenAsync(LatticeClientOptions options)
    {
        options.LoggerFactory ??= services.GetService<ILoggerFactory>();

        // The client's background work must not run in the context of the grain that happens to use it first.
        return Task.Run(() => LatticeClient.ConnectAsync(options));
    }
}
