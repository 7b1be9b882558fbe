using Lattice.Client;

namespace Lattice.Orleans;

/// <summary>
/// Connection of an Orleans provider. By default, all providers share the <see cref="LatticeClient"/> that the application adds
/// with <see cref="Microsoft.Extensions.DependencyInjection.LatticeServiceCollectionExtensions"/>.
/// </summary>
public abstract class LatticeProviderOptions
{
    private protected LatticeProviderOptions() { }

    /// <summary>
    /// Options of a separate client for this provider. It connects on first use, and is closed with the host. Null: the provider
    /// uses a client of the application.
    /// </summary>
    public LatticeClientOptions? Client { get; set; }

    /// <summary>Key of the application's client, if it is a keyed service. Ignored if <see cref="Client"/> is set.</summary>
    public string? ServiceKey { get; set; }

    /// <summary>Whether two providers are certain to use the same cluster.</summary>
    internal bool SharesClusterWith(LatticeProviderOptions other) =>
        (Client, other.Client) is ({ } own, { } others)
            ? own.Gateways.Intersect(others.Gateways).Any()
            : Client == other.Client && (ServiceKey ?? "") == (other.ServiceKey ?? "");

    /// <summary>Checks the options.</summary>
    /// <exception cref="ArgumentException">An option is missing or invalid.</exception>
    internal virtual void Validate() => Client?.Validate();
}
