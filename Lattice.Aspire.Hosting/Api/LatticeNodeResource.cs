namespace Aspire.Hosting.ApplicationModel;

/// <summary>A node of a Lattice cluster.</summary>
public sealed class LatticeNodeResource : ExecutableResource
{
    internal const string SiloEndpoint = "silo";
    internal const string GatewayEndpoint = "gateway";
    internal const string MetricsEndpoint = "metrics";
    internal const string HttpEndpoint = "http";

    internal LatticeNodeResource(LatticeResource cluster, int id, string workingDirectory)
        : base($"{cluster.Name}-{id}", cluster.Executable.Command, workingDirectory)
    {
        Cluster = cluster;
        Id = id;
    }

    /// <summary>The cluster.</summary>
    public LatticeResource Cluster { get; }

    /// <summary>Id of the node, from 1.</summary>
    public int Id { get; }

    /// <summary>Endpoint for the other nodes.</summary>
    public EndpointReference Silo => new(this, SiloEndpoint);

    /// <summary>Endpoint for clients.</summary>
    public EndpointReference Gateway => new(this, GatewayEndpoint);

    /// <summary>Endpoint of the status page, the metrics and the health checks.</summary>
    public EndpointReference Metrics => new(this, MetricsEndpoint);

    /// <summary>Endpoint of the HTTP API for records.</summary>
    public EndpointReference Http => new(this, HttpEndpoint);
}
