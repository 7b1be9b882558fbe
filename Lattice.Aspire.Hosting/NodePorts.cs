using System.Net;
using System.Net.Sockets;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Configuration;

namespace Lattice.Aspire.Hosting;

/// <summary>Ports of a node. The nodes' configuration files name them, so they are chosen before the start.</summary>
internal sealed record NodePorts(int Silo, int Gateway, int Metrics, int Http)
{
    // Below the usual range of ephemeral ports, so that no outgoing connection takes one before the node listens.
    private const int FirstOther = 20_000;
    private const int LastOther = 29_999;

    /// <summary>
    /// Returns the node's default ports if they are free, else other free ones. Tests with <c>Aspire.Hosting.Testing</c> request
    /// random ports, and never get the default ones.
    /// </summary>
    public static NodePorts Choose(IDistributedApplicationBuilder builder, int id)
    {
        HashSet<int> reserved =
        [
            .. builder.Resources.SelectMany(r => r.Annotations.OfType<EndpointAnnotation>()).Select(e => e.Port).OfType<int>(),
        ];
        var defaults = new NodePorts(5000 + id, 30_000 + id, 9000 + id, 8100 + id);
        bool randomize = builder.Configuration.GetValue<bool>("DcpPublisher:RandomizePorts");
        return !randomize && new[] { defaults.Silo, defaults.Gateway, defaults.Metrics, defaults.Http }.All(port => IsFree(port, reserved))
            ? defaults
            : new NodePorts(Other(reserved), Other(reserved), Other(reserved), Other(reserved));
    }

    private static int Other(HashSet<int> reserved)
    {
        int port;
        do
        {
            port = Random.Shared.Next(FirstOther, LastOther + 1);
        } while (!IsFree(port, reserved));

        reserved.Add(port);
        return port;
    }

    private static bool IsFree(int port, HashSet<int> reserved)
    {
        if (reserved.Contains(port))
        {
            return false;
        }

        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
