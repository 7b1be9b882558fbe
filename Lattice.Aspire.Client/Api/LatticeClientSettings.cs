namespace Lattice.Aspire.Client;

/// <summary>Settings of a client in an Aspire application.</summary>
public sealed class LatticeClientSettings
{
    /// <summary>
    /// <c>HOST:PORT</c> of the cluster's gateways, separated by commas. The connection string of the application's configuration
    /// takes precedence.
    /// </summary>
    public string? ConnectionString { get; set; }

    /// <summary>Whether to omit the health check. Default: false.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Whether to omit the client's activities from the application's traces. Default: false.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>Whether to omit the client's meter from the application's metrics. Default: false.</summary>
    public bool DisableMetrics { get; set; }
}
