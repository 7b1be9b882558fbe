using System.Net;
using System.Net.Sockets;

namespace Lattice.EndToEnd.Tests.Security;

/// <summary>
/// A proxy that records the client's bytes on each connection. It uses the gateway's port on another loopback address: an Orleans
/// client names the gateway's address in its messages, and a gateway accepts another address only with the same port and on
/// loopback.
/// </summary>
internal sealed class RecordingProxy : IDisposable
{
    private const int Most = 1 << 20;

    private static readonly IPAddress OtherLoopback = IPAddress.Parse("127.0.0.2");

    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _ended = new();
    private readonly List<MemoryStream> _said = [];
    private readonly IPEndPoint _target;

    public RecordingProxy(string target)
    {
        _target = IPEndPoint.Parse(target);
        _listener = new TcpListener(OtherLoopback, _target.Port);
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>The recorded bytes of the connection on which the client sent the most.</summary>
    public byte[] Longest
    {
        get
        {
            lock (_said)
            {
                return _said.MaxBy(said => said.Length)!.ToArray();
            }
        }
    }

    public void Dispose()
    {
        _ended.Cancel();
        _listener.Dispose();
        _ended.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_ended.IsCancellationRequested)
        {
            Socket client = await _listener.AcceptSocketAsync(_ended.Token);
            _ = ForwardAsync(client);
        }
    }

    private async Task ForwardAsync(Socket client)
    {
        using (client)
        using (var server = new Socket(SocketType.Stream, ProtocolType.Tcp))
        {
            await server.ConnectAsync(_target);
            var kept = new MemoryStream();
            lock (_said)
            {
                _said.Add(kept);
            }

            await Task.WhenAny(CopyAsync(client, server, kept), CopyAsync(server, client, into: null));
        }
    }

    private async Task CopyAsync(Socket from, Socket to, MemoryStream? into)
    {
        byte[] buffer = new byte[64 << 10];
        for (int read = await from.ReceiveAsync(buffer); read > 0; read = await from.ReceiveAsync(buffer))
        {
            lock (_said)
            {
                if (into?.Length < Most)
                {
                    into.Write(buffer, 0, read);
                }
            }

            await to.SendAsync(buffer.AsMemory(0, read));
        }
    }
}
