using System.Net;
using System.Net.Sockets;
using Lattice.Embedded.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Lattice.Cluster.Tests.Connections;

public sealed class PacedListenerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData(1, false)]
    [InlineData(int.MaxValue, true)]
    public async Task The_next_connection_waits_for_the_end_of_one_that_has_left_few_descriptors(int openFiles, bool acceptsAtOnce)
    {
        await using var burst = new Burst();
        await using var listener = new PacedListener(burst, openFiles, longestWait: TimeSpan.FromDays(1));
        await listener.AcceptAsync();

        Task<ConnectionContext?> next = listener.AcceptAsync().AsTask();

        Assert.Equal(acceptsAtOnce, next.IsCompleted);
        await burst.Closed.CancelAsync();
        Assert.NotNull(await next.WaitAsync(Timeout));
    }

    /// <summary>Always has another connection.</summary>
    private sealed class Burst : IConnectionListener, IConnectionSocketFeature
    {
        public Socket Socket { get; } = new(SocketType.Stream, ProtocolType.Tcp);

        public CancellationTokenSource Closed { get; } = new();

        public EndPoint EndPoint { get; } = new IPEndPoint(IPAddress.Loopback, 0);

        public ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            var connection = new DefaultConnectionContext { ConnectionClosed = Closed.Token };
            connection.Features.Set<IConnectionSocketFeature>(this);
            return new(connection);
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => default;

        public ValueTask DisposeAsync()
        {
            Socket.Dispose();
            Closed.Dispose();
            return default;
        }
    }
}
