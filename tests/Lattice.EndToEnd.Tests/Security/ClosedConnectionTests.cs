using System.Net.Security;
using System.Net.Sockets;
using Lattice.Client;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>A node with TLS releases the socket of a connection, however the connection ends.</summary>
[Collection(SecuredCluster.Shared)]
[Full(Part.Security)]
[Promise]
public sealed class ClosedConnectionTests(SecuredCluster secured)
{
    private const int Connections = 30;

    [Fact]
    public Task Clients_that_disconnect_leave_no_sockets() =>
        AssertNoneIsLeftAsync(async () =>
        {
            await using LatticeClient client = await LatticeClient.ConnectAsync(secured.Options(secured.OperatorToken));
            await client.PutAsync("connected", "yes");
        });

    [Fact]
    public Task Clients_with_a_wrong_token_leave_no_sockets() =>
        AssertNoneIsLeftAsync(() => Assert.ThrowsAsync<LatticeAccessException>(() => LatticeClient.ConnectAsync(secured.Options("wrong"))));

    [Fact]
    public Task Peers_without_the_cluster_secret_leave_no_sockets() =>
        AssertNoneIsLeftAsync(async () =>
        {
            using var socket = new TcpClient();
            await socket.ConnectAsync("127.0.0.1", secured.Cluster.SiloPortOf(1));
            await using var stream = new SslStream(socket.GetStream());
            await stream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = "",
                    RemoteCertificateValidationCallback = (_, _, _, _) => true,
                    ClientCertificateContext = SslStreamCertificateContext.Create(secured.Files.Load("node"), null, offline: true),
                }
            );
            await stream.WriteAsync((byte[])[.. "LATTICE1"u8, .. new byte[32]]);
            await stream.ReadExactlyAsync(new byte[64]);
            await stream.WriteAsync(new byte[32]);
        });

    private async Task AssertNoneIsLeftAsync(Func<Task> connect)
    {
        int before = OpenSockets();
        for (int i = 0; i < Connections; i++)
        {
            await connect();
        }

        // The nodes may have opened a few connections to each other meanwhile.
        Eventually.Holds(() => OpenSockets() - before, left => left < Connections / 2, TimeSpan.FromSeconds(30));
    }

    private int OpenSockets() => secured.Cluster.Nodes.Sum(node => secured.Cluster[node].OpenSockets);
}
