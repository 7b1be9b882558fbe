using System.Collections.Concurrent;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Connections;

/// <summary>Provides each provider with its client: one of the application, or a separate one that connects on first use.</summary>
internal sealed class ProviderClients(IServiceProvider services) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<LatticeClientOptions, Lazy<Task<LatticeClient>>> _separate = new();

    /// <summary>Returns the provider's client.</summary>
    /// <exception cref="LatticeException">The separate client cannot connect. The next call tries again.</exception>
    public ValueTask<ILatticeClient> GetAsync(LatticeProviderOptions options) =>
        options.Client is { } separate ? ConnectAsync(separate)
        : FindShared(options) is { } shared ? new ValueTask<ILatticeClient>(shared)
        : throw new InvalidOperationException("The application has no LatticeClient. Add one with AddLatticeClient.");

    /// <summary>
    /// Returns the application's client; null if there is none. A <see cref="LatticeClient"/> comes first, because the application's
    /// <see cref="ILatticeClient"/> may add a prefix, which would hide the stored records.
    /// </summary>
    public ILatticeClient? FindShared(LatticeProviderOptions options)
    {
        string? key = options.ServiceKey is { Length: > 0 } named ? named : null;
        return services.GetKeyedService<LatticeClient>(key) ?? services.GetKeyedService<ILatticeClient>(key);
    }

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

    private async ValueTask<ILatticeClient> ConnectAsync(LatticeClientOptions options)
    {
        Lazy<Task<LatticeClient>> connection = _separate.GetOrAdd(
            options,
            static (options, self) => new Lazy<Task<LatticeClient>>(() => self.OpenAsync(options)),
            this
        );
        try
        {
            return await connection.Value.ConfigureAwait(false);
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
