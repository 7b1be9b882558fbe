using System.IO.Pipelines;
using System.Net;
using Lattice.Protocol.Tls;
using Microsoft.AspNetCore.Connections;

namespace Lattice.Etcd.Transport;

/// <summary>
/// A transport in memory with one connection, on which the listener calls itself. The first call makes the web server load HTTP/2 and
/// gRPC, which takes a quarter of a second. No client should wait for that.
/// </summary>
internal sealed class OwnConnection : EndPoint, IConnectionListenerFactory, IConnectionListenerFactorySelector, IConnectionListener
{
    private readonly Pipe _requests = new();
    private readonly Pipe _responses = new();
    private bool _isAccepted;

    EndPoint IConnectionListener.EndPoint => this;

    /// <summary>Asks for the node's health, which needs no credentials and no leader.</summary>
    public async Task CallAsync(CancellationToken cancellation)
    {
        var connection = new TransportStream(new Duplex(_responses.Reader, _requests.Writer));
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => new(connection) });
        (client.DefaultRequestVersion, client.DefaultVersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);

        // A message of gRPC without fields is a flag and the length 0.
        using var request = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } };
        using HttpResponseMessage response = await client.PostAsync("http://localhost/grpc.health.v1.Health/Check", request, cancellation);
        await _requests.Writer.CompleteAsync();
        response.EnsureSuccessStatusCode();
    }

    bool IConnectionListenerFactorySelector.CanBind(EndPoint endpoint) => endpoint == this;

    ValueTask<IConnectionListener> IConnectionListenerFactory.BindAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
        new(this);

    ValueTask<ConnectionContext?> IConnectionListener.AcceptAsync(CancellationToken cancellationToken) =>
        new(
            Interlocked.Exchange(ref _isAccepted, true)
                ? null
                : new DefaultConnectionContext { Transport = new Duplex(_requests.Reader, _responses.Writer) }
        );

    ValueTask IConnectionListener.UnbindAsync(CancellationToken cancellationToken) => _requests.Writer.CompleteAsync();

    ValueTask IAsyncDisposable.DisposeAsync() => ValueTask.CompletedTask;

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
