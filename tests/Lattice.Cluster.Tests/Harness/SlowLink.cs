using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Lattice.Cluster.Tests.Harness;

/// <summary>
/// A slow link to a node: a proxy with a limited bandwidth in each direction, shared by all connections. It listens on another
/// loopback address. By default it uses the node's port, because Orleans does not work through another one.
/// </summary>
internal sealed class SlowLink : IDisposable
{
    private const int PieceBytes = 8 << 10;

    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _closed = new();
    private readonly Direction _up;
    private readonly Direction _down;

    public SlowLink(string node, int bytesPerSecond, bool hasOtherPort = false)
    {
        Node = IPEndPoint.Parse(node);
        _listener = new TcpListener(Ports.OtherLoopback, hasOtherPort ? 0 : Node.Port);
        (_up, _down) = (new Direction(bytesPerSecond), new Direction(bytesPerSecond));

        // Keeps little data buffered in the proxy.
        _listener.Server.ReceiveBufferSize = 64 << 10;
        _listener.Start();
        _ = AcceptAsync();
    }

    /// <summary>Where new connections go.</summary>
    public IPEndPoint Node { get; set; }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>Bytes sent to the node.</summary>
    public long Sent => _up.Bytes;

    /// <summary>Bytes received from the node.</summary>
    public long Received => _down.Bytes;

    /// <summary>The first eight bytes that the client sent on each connection.</summary>
    public ConcurrentBag<string> FirstBytes { get; } = [];

    public void Dispose()
    {
        _closed.Cancel();
        _listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_closed.IsCancellationRequested)
        {
            _ = ForwardAsync(await _listener.AcceptSocketAsync(_closed.Token));
        }
    }

    private async Task ForwardAsync(Socket client)
    {
        using (client)
        using (var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveBufferSize = 64 << 10 })
        {
            client.NoDelay = true;
            byte[] beginning = new byte[8];
            if (await client.ReceiveAsync(beginning, SocketFlags.Peek, _closed.Token) > 0)
            {
                FirstBytes.Add(Encoding.Latin1.GetString(beginning));
            }

            await server.ConnectAsync(Node, _closed.Token);
            await Task.WhenAny(_up.PumpAsync(client, server, _closed.Token), _down.PumpAsync(server, client, _closed.Token));
        }
    }

    private sealed class Direction(int bytesPerSecond)
    {
        private readonly Lock _gate = new();
        private readonly long _began = Stopwatch.GetTimestamp();
        private double _freeAt;
        private long _bytes;

        public long Bytes => Volatile.Read(ref _bytes);

        public async Task PumpAsync(Socket from, Socket to, CancellationToken closed)
        {
            byte[] piece = new byte[PieceBytes];
            while (await from.ReceiveAsync(piece, closed) is > 0 and int length)
            {
                TimeSpan wait = Take(length);
                if (wait > TimeSpan.FromMilliseconds(10))
                {
                    await Task.Delay(wait, closed);
                }

                Interlocked.Add(ref _bytes, length);
                await to.SendAsync(piece.AsMemory(0, length), closed);
            }
        }

        private TimeSpan Take(int length)
        {
            lock (_gate)
            {
                double now = Stopwatch.GetElapsedTime(_began).TotalSeconds;
                _freeAt = Math.Max(_freeAt, now) + ((double)length / bytesPerSecond);
                return TimeSpan.FromSeconds(_freeAt - now);
            }
        }
    }
}
