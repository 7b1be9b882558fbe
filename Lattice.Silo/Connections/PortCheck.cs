using System.Net;
using System.Net.Sockets;
using Lattice.Core.Startup;
using Lattice.Embedded.Connections;
using Lattice.Node.Settings;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Connections;

/// <summary>Checks that the node can listen on its addresses before any file is opened or changed.</summary>
internal static class PortCheck
{
    /// <summary>The command that lists the listening processes on this system.</summary>
    public static string ListCommand =>
        OperatingSystem.IsWindows() ? "netstat -ano"
        : OperatingSystem.IsMacOS() ? "lsof -iTCP -sTCP:LISTEN"
        : "ss -ltnp";

    /// <summary>Resolves every address and binds it once.</summary>
    /// <param name="settings">Settings of the node.</param>
    /// <param name="errors">Receives a message if a name cannot be resolved yet.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="NodeStartException">The node cannot listen on an address.</exception>
    public static void Run(NodeSettings settings, TextWriter errors, CancellationToken cancellation)
    {
        Check(settings.Self.Address, "cluster.peers.address");
        Check(settings.Self.Gateway, "cluster.peers.gateway");
        Check(settings.MetricsAddress, "metrics.address");
        if (settings.HealthAddress.Length > 0)
        {
            Check(settings.HealthAddress, "metrics.health_address");
        }

        if (settings.Etcd.Address.Length > 0)
        {
            Check(settings.Etcd.Address, "etcd.address");
        }

        if (settings.Http.Address.Length > 0)
        {
            Check(settings.Http.Address, "http.address");
        }

        void Check(string address, string key) => Run(address, key, settings, errors, cancellation);
    }

    /// <summary>Checks the only address at which a following node does not listen.</summary>
    /// <exception cref="NodeStartException">The node cannot listen there.</exception>
    public static void RunForEtcd(NodeSettings settings, CancellationToken cancellation)
    {
        if (settings.Etcd.Address.Length > 0)
        {
            Run(settings.Etcd.Address, "etcd.address", settings, TextWriter.Null, cancellation);
        }
    }

    private static void Run(string address, string key, NodeSettings settings, TextWriter errors, CancellationToken cancellation)
    {
        (string host, int port) = HostPort.Parse(address);
        Try(new IPEndPoint(Resolve(host, address, key, settings, errors, cancellation), port), address, key, settings);
    }

    private static IPAddress Resolve(
        string host,
        string address,
        string key,
        NodeSettings settings,
        TextWriter errors,
        CancellationToken cancellation
    )
    {
        try
        {
            return HostAddress.Resolve(
                host,
                () =>
                    errors.WriteLine(
                        $"lattice: The name {host} ({key} in {settings.File}) cannot be resolved yet, or not to an "
                            + $"address of this host. Retrying for up to {HostAddress.Timeout.TotalSeconds:0} s."
                    ),
                cancellation: cancellation
            );
        }
        catch (SocketException e)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new NodeStartException(
                $"Node {settings.Node} cannot listen on {address} ({key} in {settings.File}): the name {host} cannot be "
                    + $"resolved ({e.Message}). Correct it in the files of all nodes, or add it to DNS or /etc/hosts; 'getent "
                    + $"hosts {host}' tests it. Nothing was changed.",
                e
            );
        }
    }

    private static void Try(IPEndPoint endpoint, string address, string key, NodeSettings settings)
    {
        try
        {
            using var listener = new TcpListener(endpoint);
            listener.Start();
        }
        catch (SocketException e)
        {
            string why =
                e.SocketErrorCode == SocketError.AddressAlreadyInUse
                    ? $"another process uses the port. 'lattice status' shows whether the node already runs, and '{ListCommand}' "
                        + "which process has the port. Stop that process or choose another port in the files of all nodes"
                    : $"{e.Message}. Check that it is an address of this host";
            throw new NodeStartException(
                $"Node {settings.Node} cannot listen on {address} ({key} in {settings.File}): {why}. Nothing was changed.",
                e
            );
        }
    }
}
