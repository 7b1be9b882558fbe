using System.Net;
using System.Net.Sockets;
using Lattice.Embedded.Configuration;

namespace Lattice.Embedded.Connections;

/// <summary>Resolves the host names of a node's listen addresses.</summary>
internal static class HostAddress
{
    // Kubernetes starts a pod before its DNS has the pod's name, and the DNS may cache the negative answer for half a minute.
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Resolves a host. Retries for up to a minute while the name is unknown, or still has the address of a former host.</summary>
    /// <param name="host">Address or host name.</param>
    /// <param name="waits">Called once before the first pause.</param>
    /// <param name="lookUp">Replaces the DNS.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="SocketException">The name is unknown.</exception>
    public static IPAddress Resolve(
        string host,
        Action? waits = null,
        Func<string, IPAddress[]>? lookUp = null,
        CancellationToken cancellation = default
    )
    {
        if (IPAddress.TryParse(host, out IPAddress? literal))
        {
            return literal;
        }

        long deadline = Environment.TickCount64 + (long)Timeout.TotalMilliseconds;
        while (true)
        {
            bool isLast = Environment.TickCount64 >= deadline || cancellation.IsCancellationRequested;
            try
            {
                IPAddress found = Choose((lookUp ?? Dns.GetHostAddresses)(host), SettingsRules.IsLocal);
                if (isLast || IPAddress.IsLoopback(found) || SettingsRules.IsLocal(found))
                {
                    return found;
                }
            }
            catch (SocketException) when (!isLast)
            {
                // The name is not published yet.
            }

            waits?.Invoke();
            waits = null;
            cancellation.WaitHandle.WaitOne(Pause);
        }
    }

    /// <summary>Returns the IPv4 address for one that a socket for both versions has mapped to IPv6.</summary>
    public static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    /// <summary>Whether an end of a connection is at a loopback address.</summary>
    public static bool IsLoopback(IPAddress address) => IPAddress.IsLoopback(Unmapped(address));

    /// <summary>
    /// Chooses one of a name's addresses: preferably a non-loopback address of this host, then loopback, then an address of
    /// another host. Among equal ones, IPv4 takes precedence, because hosts without IPv6 may still have a name with an IPv6
    /// address.
    /// </summary>
    internal static IPAddress Choose(IEnumerable<IPAddress> addresses, Func<IPAddress, bool> isLocal) =>
        addresses.MinBy(a =>
            (
                (
                    IPAddress.IsLoopback(a) ? 1
                    : isLocal(a) ? 0
                    : 2
                ) * 2
            ) + (a.AddressFamily == AddressFamily.InterNetwork ? 0 : 1)
        )!;
}
