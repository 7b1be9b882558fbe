using System.Net;
using System.Net.Sockets;

namespace Lattice.Orleans.Tests;

/// <summary>A link to a node that can lose the answers, while requests still arrive.</summary>
internal sealed class OneWayLink : IDisposable
{
    private readonly TcpListener _listener = new(Ports.OtherLoopback, 0);
    private readonly CancellationTokenSource _closed = new();
    private readonly IPEndPoint _node;

    public OneWayLink(string node)
    {
        _node = IPEndPoint.Parse(node);
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    public bool LosesAnswers { get; set; }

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
        using (var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true })
        {
            client.NoDelay = true;
            await server.ConnectAsync(_node, _closed.Token);
            await Task.WhenAny(SendRequestsAsync(client, server), ReturnAnswersAsync(server, client));
        }
    }

    private async Task SendRequestsAsync(Socket client, Socket server)
    {
        byte[] piece = new byte[8 << 10];
        while (await client.ReceiveAsync(piece, _closed.Token) is > 0 and int length)
        {
            await server.SendAsync(piece.AsMemory(0, length), _closed.Token);
        }
    }

    private async Task ReturnAnswersAsync(Socket server, Socket client)
    {
        byte[] piece = new byte[8 << 10];
        bool hasLost = false;
        while (await server.ReceiveAsync(piece, _closed.Token) is > 0 and int length)
        {
            if (LosesAnswers)
            {
                hasLost = true;
            }
            else if (hasLost)
            {
                // The client cannot continue within a stream with a gap. It connects again.
                return;
            }
            else
            {
                await client.SendAsync(piece.AsMemory(0, length), _closed.Token);
            }
        }
    }
}
