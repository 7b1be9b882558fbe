using System.Net;
using System.Net.Sockets;
using Lattice.Client.Compatibility;
using Lattice.Client.Gateways;
using Microsoft.Extensions.Logging;

namespace Lattice.Client.Tests;

/// <summary>What a client writes to the application's log.</summary>
public sealed class ConnectionLogTests
{
    [Fact]
    public async Task A_node_that_does_not_answer_is_not_reported_as_a_failed_host()
    {
        using var node = new TcpListener(IPAddress.Loopback, 0);
        node.Start();
        using var log = new RecordedLog();
        using var loggers = new LoggerFactory([log]);
        var options = new LatticeClientOptions { LoggerFactory = loggers };
        using var deadline = new CancellationTokenSource();

        // Orleans logs its start, so the log does reach the application.
        Task opening = OpenAsync((IPEndPoint)node.LocalEndpoint, options, deadline.Token);
        using TcpClient connection = await node.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromSeconds(30));
        Assert.NotEmpty(log.Entries);
        await deadline.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => opening);
        Assert.DoesNotContain(log.Entries, e => e.StartsWith("Microsoft.Extensions.Hosting", StringComparison.Ordinal));
    }

    private static async Task OpenAsync(IPEndPoint node, LatticeClientOptions options, CancellationToken deadline)
    {
        await using OrleansConnection connection = await OrleansConnection.OpenAsync(
            node.ToString(),
            node,
            options,
            new ConnectionActivity(),
            deadline
        );
    }
}
