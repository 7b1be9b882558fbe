using System.Net;
using System.Net.Sockets;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Gateways;

/// <summary>
/// Resolves a gateway's address. A name such as <c>localhost</c> may have several addresses, and the node may listen on only one.
/// </summary>
internal static class GatewayAddress
{
    // Delay before the next address is tried in parallel (Happy Eyeballs, RFC 8305).
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    /// <summary>Resolves the name and connects to its addresses until one accepts.</summary>
    /// <param name="gateway">host:port.</param>
    /// <param name="attempt">
    /// Number of failed attempts to use this gateway. Each attempt starts with another address, because an accepting address may
    /// belong to another node or a proxy.
    /// </param>
    /// <param name="deadline">Cancels the attempt.</param>
    /// <exception cref="SocketException">The name cannot be resolved, or all addresses refuse connections.</exception>
    public static async Task<IPEndPoint> FindAsync(string gateway, int attempt, CancellationToken deadline)
    {
        (string host, int port) = NetworkAddress.Parse(gateway);
        IPAddress[] known = IPAddress.TryParse(host, out IPAddress? literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(host, deadline).ConfigureAwait(false);
        int first = attempt % known.Length;
        return await FirstThatListensAsync([.. known[first..].Concat(known[..first]).Select(ip => new IPEndPoint(ip, port))], deadline)
            .ConfigureAwait(false);
    }

    /// <summary>Returns the first address that accepts a connection.</summary>
    internal static async Task<IPEndPoint> FirstThatListensAsync(IReadOnlyList<IPEndPoint> addresses, CancellationToken deadline)
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(deadline);
        var attempts = new List<Task<IPEndPoint>>();
        try
        {
            foreach (IPEndPoint address in addresses)
            {
                attempts.Add(ConnectAsync(address, others.Token));
                await Task.WhenAny(attempts[^1], Task.Delay(HeadStart, others.Token)).ConfigureAwait(false);
                if (attempts.Find(a => a.IsCompletedSuccessfully) is { } found)
                {
                    return await found.ConfigureAwait(false);
                }
            }

            await foreach (Task<IPEndPoint> attempt in Task.WhenEach(attempts).ConfigureAwait(false))
            {
                if (attempt.IsCompletedSuccessfully)
                {
                    return await attempt.ConfigureAwait(false);
                }
            }

            return await attempts[0].ConfigureAwait(false);
        }
        finally
        {
            await others.CancelAsync().ConfigureAwait(false);
        }
    }

    private static async Task<IPEndPoint> ConnectAsync(IPEndPoint address, CancellationToken deadline)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address, deadline).ConfigureAwait(false);
        return address;
    }
}
