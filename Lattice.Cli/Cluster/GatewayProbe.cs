using System.Net.Sockets;
using Lattice.Node.Settings;

namespace Lattice.Cli.Cluster;

/// <summary>
/// Detects nodes that refuse connections. A refusal is immediate and proves that no node listens; silence may have many causes.
/// </summary>
internal static class GatewayProbe
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether all nodes refuse connections. Returns false as soon as one accepts, or if one is silent.</summary>
    public static async Task<bool> AllRefuseAsync(ClusterLocation location, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        await foreach (Task<bool> refused in Task.WhenEach(location.Members.Select(member => RefusesAsync(member, deadline.Token))))
        {
            if (!await refused)
            {
                await deadline.CancelAsync();
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the nodes that refuse connections.</summary>
    public static async Task<IReadOnlySet<MemberLocation>> RefusingAsync(ClusterLocation location, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Timeout);
        bool[] refuse = await Task.WhenAll(location.Members.Select(member => RefusesAsync(member, deadline.Token)));
        return location.Members.Where((_, place) => refuse[place]).ToHashSet();
    }

    private static async Task<bool> RefusesAsync(MemberLocation member, CancellationToken cancellation)
    {
        (string host, int port) = HostPort.Parse(member.Gateway);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(host, port, cancellation);
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }
}
