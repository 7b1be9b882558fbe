using System.Buffers;
using System.Net;
using Lattice.Core.Threading;
using Lattice.Embedded.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Networking.Shared;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class SocketTransportTests
{
    // Linux rejects a negative number of probes. WindowsTests have a system that lacks an option altogether.
    [Fact]
    [Full(Part.Linux)]
    [Promise]
    public async Task A_socket_option_that_the_system_rejects_is_logged_once_and_connections_work()
    {
        using var log = new RecordedLog();
        using var loggers = new LoggerFactory([log]);
        var options = new SocketConnectionOptions { KeepAlive = true, KeepAliveRetryCount = -1 };
        using var poller = new SocketPoller();
        using var transport = new SocketTransport(Options.Create(options), poller, loggers.CreateLogger<SocketTransport>());
        await using IConnectionListener listener = await transport.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));

        await using ConnectionContext sender = await transport.ConnectAsync(listener.EndPoint);
        await using ConnectionContext receiver = (await listener.AcceptAsync())!;
        await sender.Transport.Output.WriteAsync(new byte[] { 7 });

        Assert.Equal([7], (await receiver.Transport.Input.ReadAsync()).Buffer.ToArray());
        Assert.Single(log.Entries, entry => entry.Contains("rejects the socket option TCP_KEEPCNT", StringComparison.Ordinal));
    }
}
