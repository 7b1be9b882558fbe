using System.Net;
using System.Net.Sockets;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Cli.Dev;

/// <summary>The ports of a local cluster: the defaults if all are free, else any free ones.</summary>
/// <param name="Peers">Nodes with their silo and gateway addresses.</param>
/// <param name="Metrics">Metrics address by node id.</param>
/// <param name="Http">Address of the HTTP API by node id.</param>
internal sealed record PortPlan(
    IReadOnlyList<PeerSettings> Peers,
    IReadOnlyDictionary<int, string> Metrics,
    IReadOnlyDictionary<int, string> Http
)
{
    private const string Host = "127.0.0.1";
    private const int FirstSilo = 5001;
    private const int FirstMetrics = 9001;
    private const int FirstHttp = 8101;
    private const int PortsPerNode = 4;

    /// <summary>Returns the default ports if they are requested and free, else other free ones.</summary>
    public static PortPlan For(int nodes, bool usual)
    {
        PortPlan plan = Usual(nodes);
        return usual && plan.IsFree() ? plan : Free(nodes);
    }

    private static PortPlan Usual(int nodes) =>
        new(
            [.. Enumerable.Range(0, nodes).Select(i => PeerSettings.WithDefaultGateway(i + 1, $"{Host}:{FirstSilo + i}"))],
            Enumerable.Range(0, nodes).ToDictionary(i => i + 1, i => $"{Host}:{FirstMetrics + i}"),
            Enumerable.Range(0, nodes).ToDictionary(i => i + 1, i => $"{Host}:{FirstHttp + i}")
        );

    private static PortPlan Free(int nodes)
    {
        var listeners = new List<TcpListener>();
        try
        {
            for (int i = 0; i < PortsPerNode * nodes; i++)
            {
                var listener = new TcpListener(IPAddress.Loopback, 0);
                listener.Start();
                listeners.Add(listener);
            }

            string[][] addresses = [.. listeners.Select(l => $"{Host}:{((IPEndPoint)l.LocalEndpoint).Port}").Chunk(PortsPerNode)];
            return new PortPlan(
                [.. Enumerable.Range(0, nodes).Select(i => new PeerSettings(i + 1, addresses[i][0], addresses[i][1]))],
                Enumerable.Range(0, nodes).ToDictionary(i => i + 1, i => addresses[i][2]),
                Enumerable.Range(0, nodes).ToDictionary(i => i + 1, i => addresses[i][3])
            );
        }
        finally
        {
            listeners.ForEach(l => l.Dispose());
        }
    }

    private bool IsFree() => Peers.SelectMany(p => (string[])[p.Address, p.Gateway]).Concat(Metrics.Values).Concat(Http.Values).All(IsFree);

    private static bool IsFree(string address)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, HostPort.Parse(address).Port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
