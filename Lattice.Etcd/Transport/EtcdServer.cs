using System.Net;
using Grpc.AspNetCore.Server.Model;
using Lattice.Etcd.Services;
using Lattice.Node.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Etcd.Transport;

/// <summary>The listener. It is a web server of its own, so that it shares neither routes nor limits with the node's host.</summary>
internal sealed class EtcdServer : IAsyncDisposable
{
    // As in etcd, so that a request that is slightly too large gets the error that clients know.
    private const int MessageOverhead = 512 << 10;
    private const int MaxStreamsPerConnection = 10_000;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();
    private readonly WebApplication _app;

    /// <param name="guard">Adds limits and TLS to connections.</param>
    /// <param name="transport">Creates the transport that accepts them.</param>
    /// <param name="admit">Runs before the route of each request.</param>
    public EtcdServer(
        EtcdLayer layer,
        IEtcdAdministration administration,
        IPEndPoint address,
        Action<IConnectionBuilder> guard,
        Func<IServiceProvider, IConnectionListenerFactory> transport,
        Func<HttpContext, RequestDelegate, Task> admit
    )
    {
        int maxMessageBytes = layer.Options.MaxRequestBytes + MessageOverhead;
        var gate = new Gatekeeper(layer, administration);
        var runner = new CallRunner(layer, gate, _stopping.Token);
        var grpc = new GrpcMethods(runner, table => AddMethods(table, layer, gate));
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, address, maxMessageBytes, guard));
        builder.Services.AddSingleton(transport).AddSingleton<IHostLifetime, DetachedLifetime>();
        builder.Services.AddSingleton(grpc).AddSingleton<IServiceMethodProvider<GrpcMethods>>(grpc);
        builder.Services.AddRoutingCore().AddGrpc(options => options.MaxReceiveMessageSize = maxMessageBytes);
        _app = builder.Build();
        _app.Use(admit);
        _app.MapGrpcService<GrpcMethods>();
        AddMethods(new JsonGateway(_app, runner), layer, gate);
        HealthRoutes.Map(_app, layer);

        // 'etcdctl check datascale' reads this metric.
        _app.MapGet("/metrics", http =>
            http.Response.WriteAsync($"process_resident_memory_bytes {Environment.WorkingSet}\n", http.RequestAborted)
        );
    }

    public static void AddMethods(IMethodTable table, EtcdLayer layer, Gatekeeper gate)
    {
        var kv = new KvService(layer);
        kv.AddTo(table);
        new WatchService(layer).AddTo(table);
        new LeaseService(layer).AddTo(table);
        new ConcurrencyService(layer, kv).AddTo(table);
        new MaintenanceService(layer, gate.Administration).AddTo(table);
        new HealthService(layer).AddTo(table);
        new AuthService(layer, gate).AddTo(table);
    }

    public Task StartAsync(CancellationToken cancellation) => _app.StartAsync(cancellation);

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        using var deadline = new CancellationTokenSource(StopTimeout);
        await _app.StopAsync(deadline.Token);
        await _app.DisposeAsync();
        _stopping.Dispose();
    }

    private static void Configure(KestrelServerOptions kestrel, IPEndPoint address, int maxMessageBytes, Action<IConnectionBuilder> guard)
    {
        kestrel.AddServerHeader = false;
        kestrel.RequestHeaderEncodingSelector = AuthorityEncoding.Select;

        // Kestrel does not know whether a connection is encrypted.
        kestrel.AllowAlternateSchemes = true;
        kestrel.Limits.MaxRequestBodySize = 2 * maxMessageBytes;
        kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreamsPerConnection;

        // One paused watch must not end the connection with its other streams. Pings find lost clients.
        kestrel.Limits.MinResponseDataRate = null;
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromMinutes(1);
        kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            guard(listen);
            listen.Use(next => connection => ProtocolDetection.OnConnectionAsync(connection, next));
        });
    }
}
