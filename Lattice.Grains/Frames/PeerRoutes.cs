using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Lattice.Grains.Streams;

namespace Lattice.Grains.Frames;

/// <summary>
/// Routes to peers through addresses from configuration files, operators and the peers themselves. They work before Orleans'
/// membership is available. Raft and the records of the system group depend on that.
/// </summary>
public sealed class PeerRoutes(NodeInfo self, ILocalSiloDetails silo, MemberDirectory members, FrameConnector connector) : IDisposable
{
    private readonly ConcurrentDictionary<int, AddressedRoute> _routes = new();

    // Addresses from the peers' own greetings. A node that moves announces its address before any configuration contains it.
    private readonly ConcurrentDictionary<int, string> _announced = new();

    public void Dispose()
    {
        foreach (AddressedRoute route in _routes.Values)
        {
            route.Dispose();
        }
    }

    internal IPeerRoute Route(int node) =>
        _routes.GetOrAdd(node, static (node, self) => new AddressedRoute(() => self.ConnectAsync(node)), this);

    /// <summary>Checks the greeting of a connecting node.</summary>
    /// <returns>Reason for a rejection; null if the node is a peer.</returns>
    internal string? Check(NodeGreeting greeting)
    {
        if (!string.Equals(greeting.Cluster, self.ClusterName, StringComparison.Ordinal))
        {
            return $"node {greeting.From} of the cluster '{greeting.Cluster}' at {greeting.Address} takes this one, "
                + $"of '{self.ClusterName}', for a peer: two clusters use the same addresses. Correct the peers in the configuration files";
        }

        if (greeting.To != self.Node || greeting.From == self.Node)
        {
            return $"node {greeting.From} at {greeting.Address} takes this one, node {self.Node}, for node {greeting.To}: "
                + "their configuration files have different addresses for it. Correct the peers there";
        }

        return greeting is { From: NodeGreeting.NoNode, Asks: false }
            ? $"a silo without a node, at {greeting.Address}, sends frames"
            : null;
    }

    /// <summary>Notes the address of a peer that has connected.</summary>
    internal void Accept(NodeGreeting greeting)
    {
        if (greeting.From != NodeGreeting.NoNode)
        {
            _announced[greeting.From] = greeting.Address;
            (Route(greeting.From) as AddressedRoute)?.ResetRetryDelay();
        }
    }

    /// <summary>Sends a request to a node.</summary>
    /// <exception cref="IOException">The node did not respond.</exception>
    internal async Task<byte[]> AskAsync(int node, ReadOnlyMemory<byte> question, CancellationToken deadline)
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        System.Buffers.BuffersExtensions.Write(output, Greeting(node, asks: true).Span);
        FrameStream.Write(output, question.Span);
        Exception? problem = null;
        foreach (EndPoint address in AddressesOf(node))
        {
            try
            {
                return await connector.AskAsync(address, output.WrittenMemory, deadline).ConfigureAwait(false);
            }
            catch (Exception e) when (!deadline.IsCancellationRequested)
            {
                problem = e;
            }
        }

        throw new IOException($"Node {node} did not respond.", problem);
    }

    private async Task<FrameConnection?> ConnectAsync(int node)
    {
        foreach (EndPoint address in AddressesOf(node))
        {
            if (await connector.ConnectAsync(address, Greeting(node, asks: false)).ConfigureAwait(false) is { } connection)
            {
                return connection;
            }
        }

        return null;
    }

    private ReadOnlyMemory<byte> Greeting(int to, bool asks) =>
        new NodeGreeting(self.ClusterName, self.Node, to, silo.SiloAddress.Endpoint.ToString(), asks).Encode();

    private IEnumerable<EndPoint> AddressesOf(int node) =>
        members
            .AddressesOf(node)
            .Prepend(_announced.GetValueOrDefault(node, ""))
            .Where(a => a.Length > 0)
            .Distinct(StringComparer.Ordinal)
            .Select(Parse);

    private static EndPoint Parse(string address)
    {
        if (IPEndPoint.TryParse(address, out IPEndPoint? literal))
        {
            return literal;
        }

        int colon = address.LastIndexOf(':');
        return new DnsEndPoint(address[..colon], int.Parse(address.AsSpan(colon + 1), CultureInfo.InvariantCulture));
    }
}
