using System.Net;
using System.Net.Sockets;
using Lattice.Client.Core.Gateways;

namespace Lattice.Client.Tests;

/// <summary>Gateways whose host name has several addresses.</summary>
public sealed class GatewayAddressTests
{
    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public async Task A_node_that_listens_on_one_of_its_names_addresses_is_found()
    {
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        int port = ((IPEndPoint)node.LocalEndpoint).Port;

        // Nothing listens on the first address, and the second is unreachable.
        IPEndPoint[] addresses =
        [
            new(IPAddress.Parse("127.0.0.2"), port),
            new(IPAddress.Parse("::1"), port),
            new(IPAddress.Loopback, port),
        ];
        Assert.Equal(addresses[2], await GatewayAddress.FirstThatListensAsync(addresses, CancellationToken.None));
        await Assert.ThrowsAsync<SocketException>(() => GatewayAddress.FirstThatListensAsync(addresses[..2], CancellationToken.None));
    }

    [Fact]
    public async Task Each_attempt_starts_with_another_address()
    {
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        string gateway = $"localhost:{((IPEndPoint)node.LocalEndpoint).Port}";
        for (int attempt = 0; attempt < 3; attempt++)
        {
            Assert.Equal(node.LocalEndpoint, await GatewayAddress.FindAsync(gateway, attempt, CancellationToken.None));
        }
    }
}
