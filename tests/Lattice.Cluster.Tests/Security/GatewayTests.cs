using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.Cluster.Tests.Security;

/// <summary>Gateways must resist clients that send unusual requests.</summary>
public sealed class GatewayTests
{
    [Fact]
    public async Task A_node_does_not_connect_to_an_address_that_only_a_client_names()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        using var log = new RecordedLog();
        await using InProcessNode node = await InProcessNode.StartAsync(cluster.Settings(1), silo =>
            silo.ConfigureLogging(logging => logging.AddProvider(log).AddFilter<RecordedLog>("Lattice", LogLevel.Warning))
        );

        // A client states the address at which it found the gateway. Here that is the forwarder's, to which a node that trusted
        // it would connect.
        using var forwarder = new Forwarder(IPEndPoint.Parse(cluster.Settings(1).Self.Gateway));
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(IPEndPoint.Parse(forwarder.Address));
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = ("test", "test"));
        });
        using IHost host = builder.Build();
        using var giveUp = new CancellationTokenSource();
        Task connecting = host.StartAsync(giveUp.Token).WaitAsync(giveUp.Token);

        string refusal = $"a node at {forwarder.Address}, which is not in this cluster";
        await Eventually.HoldsAsync(
            () => log.Entries.Any(entry => entry.Contains(refusal, StringComparison.Ordinal)),
            TimeSpan.FromSeconds(60),
            "the node refuses the address"
        );
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => connecting);
        string[] calls = [.. forwarder.Openings];
        Assert.NotEmpty(calls);
        Assert.All(calls, said => Assert.Contains("sys.client", said, StringComparison.Ordinal));
    }

    /// <summary>Forwards connections and records their first bytes.</summary>
    private sealed class Forwarder : IDisposable
    {
        private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Free());
        private readonly IPEndPoint _target;
        private readonly List<string> _openings = [];

        public Forwarder(IPEndPoint target)
        {
            _target = target;
            _listener.Start();
            _ = AcceptAsync();
        }

        public string Address => _listener.LocalEndpoint.ToString()!;

        public IReadOnlyList<string> Openings
        {
            get
            {
                lock (_openings)
                {
                    return [.. _openings];
                }
            }
        }

        public void Dispose() => _listener.Dispose();

        private async Task AcceptAsync()
        {
            while (true)
            {
                _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
            }
        }

        private async Task ForwardAsync(TcpClient client)
        {
            using (client)
            using (var server = new TcpClient())
            {
                byte[] opening = new byte[4096];
                int length = await client.GetStream().ReadAsync(opening);
                if (length == 0)
                {
                    return;
                }

                lock (_openings)
                {
                    _openings.Add(System.Text.Encoding.Latin1.GetString(opening, 0, length));
                }

                await server.ConnectAsync(_target);
                await server.GetStream().WriteAsync(opening.AsMemory(0, length));
                await Task.WhenAny(client.GetStream().CopyToAsync(server.GetStream()), server.GetStream().CopyToAsync(client.GetStream()));
            }
        }
    }
}
