using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Lattice.Embedded.Connections;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.Settings;
using Lattice.Node.Status;
using Lattice.Silo.Configuration;
using Lattice.Silo.Connections;
using Lattice.Silo.Monitoring;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.HttpApi;

/// <summary>
/// Serves the HTTP API (<c>docs/http.md</c>) if the node has an address for it. It is a web server of its own, so that it shares neither
/// routes nor limits with the node's host.
/// </summary>
internal sealed class HttpApiHost(NodeSettings settings, IServiceProvider node, ILogger<HttpApiHost> logger)
    : IHostedService,
        IAsyncDisposable
{
    // A position of version 0.5.0 has about 50 characters for each group.
    private const int MaxPositionBytes = 64 << 10;
    private const int OtherHeaderBytes = 16 << 10;
    private const int MaxUnsentBytes = 64 << 10;

    // A part of the five seconds in which a node stops.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();
    private (WebApplication App, ILocalClients Clients)? _running;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (settings.Http.Address.Length == 0)
        {
            return;
        }

        (string host, int port) = HostPort.Parse(settings.Http.Address);
        var address = new IPEndPoint(HostAddress.Resolve(host, cancellation: cancellationToken), port);
        ILocalClients clients = node.GetRequiredService<ILocalClients>();
        WebApplication app = Build(address, clients);
        _running = (app, clients);
        await app.StartAsync(cancellationToken).ConfigureAwait(false);
        logger.LogInformation("Serving the HTTP API at {Address}", address);
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (_running is not ({ } app, { } clients))
        {
            return;
        }

        await _stopping.CancelAsync().ConfigureAwait(false);
        using var deadline = new CancellationTokenSource(StopTimeout);
        await app.StopAsync(deadline.Token).ConfigureAwait(false);

        // After the deadline, the groups unlock these keys by themselves.
        await clients.DrainAsync().WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        if (_running is ({ } app, _))
        {
            await app.DisposeAsync().ConfigureAwait(false);
        }

        _stopping.Dispose();
    }

    /// <summary>Otherwise Linux takes megabytes and then nothing for long, so that a slow reader seems to have stalled.</summary>
    private static void LimitUnsentBytes(ConnectionContext connection)
    {
        const int TcpNotSentLowWater = 25;
        if (OperatingSystem.IsLinux() && connection.Features.Get<IConnectionSocketFeature>() is { } transport)
        {
            transport.Socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpNotSentLowWater, BitConverter.GetBytes(MaxUnsentBytes));
        }
    }

    private WebApplication Build(IPEndPoint address, ILocalClients clients)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, address));
        builder.Services.AddSingleton(PacedSockets.Create).AddSingleton<IHostLifetime, DetachedLifetime>();
        builder.Services.AddRoutingCore().Configure<RouteHandlerOptions>(options => options.ThrowOnBadRequest = true);
        WebApplication app = builder.Build();
        ApiMiddleware middleware = ActivatorUtilities.CreateInstance<ApiMiddleware>(node, clients, _stopping.Token);
        app.Use(middleware.AnswerFailuresAsync);
        app.UseRouting();
        app.Use(middleware.AdmitAsync);
        ApiRoutes.Map(app);
        HealthListener.MapReadiness(app, node.GetRequiredService<Readiness>());
        return app;
    }

    private void Configure(KestrelServerOptions kestrel, IPEndPoint address)
    {
        kestrel.AddServerHeader = false;

        // A list names up to three keys. Each byte of the first two may take three characters.
        kestrel.Limits.MaxRequestLineSize = (8 * settings.Limits.MaxKeyBytes) + MaxPositionBytes;
        kestrel.Limits.MaxRequestHeadersTotalSize = MaxPositionBytes + OtherHeaderBytes;

        // Each route has a limit of its own. Kestrel would also close the connection, and a client that sends its whole body first would
        // not get the answer.
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            ClientPort.Guard(listen, node, NodePort.Api, "a connection to the HTTP API", [SslApplicationProtocol.Http11]);

            // Limits close a connection from other threads, when the context of its request may have ended.
            listen.Use(next =>
                connection =>
                {
                    connection.Features.Set(connection);
                    LimitUnsentBytes(connection);
                    return next(connection);
                }
            );
        });
    }
}
