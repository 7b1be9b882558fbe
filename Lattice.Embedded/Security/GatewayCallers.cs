using System.Collections.Concurrent;
using System.Net;

namespace Lattice.Embedded.Security;

/// <summary>Remote addresses of the clients that are connected to this node's gateway, with one entry per connection.</summary>
internal sealed class GatewayCallers
{
    private readonly ConcurrentDictionary<GrainId, EndPoint> _endpoints = [];

    public void Add(GrainId client, EndPoint? endpoint)
    {
        if (endpoint is not null)
        {
            _endpoints[client] = endpoint;
        }
    }

    /// <summary>Removes a client, unless it has reconnected.</summary>
    public void Remove(GrainId client, EndPoint? endpoint)
    {
        if (endpoint is not null)
        {
            _endpoints.TryRemove(KeyValuePair.Create(client, endpoint));
        }
    }

    /// <summary>Returns a client's address for the log.</summary>
    public string Describe(GrainId client) =>
        _endpoints.TryGetValue(client, out EndPoint? endpoint)
            ? endpoint.ToString()!
            : $"client {client.Key} through another node's gateway";
}
