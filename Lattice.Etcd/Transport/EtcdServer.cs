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
    private readonly OwnConnection _own = new();
    private readonly EtcdLayer _layer;
    private readonly WebApplication _app;
    private Task _firstCalls = Task.CompletedTask;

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
        _layer = layer;
        int maxMessageBytes = layer.Options.MaxRequestBytes + MessageOverhead;
        var gate = new Gatekeeper(layer, administration);
        var runner = new CallRunner(layer, gate, _stopping.Token);
        var grpc = new GrpcMethods(runner, table => AddMethods(table, layer, gate));
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => Configure(kestrel, address, maxMessageBytes, guard));
        builder.Services.AddSingleton(transport).AddSingleton<IConnectionListenerFactory>(_own);
        builder.Services.AddSingleton<IHostLifetime, DetachedLifetime>();
        builder.Services.AddSingleton(grpc).AddSingleton<IServiceMethodProvider<GrpcMethods>>(grpc);
        builder.Services.AddRoutingCore().AddGrpc(options => options.MaxReceiveMessageSize = maxMessageBytes);
        _app = builder.Build();
        _app.MapGrpcService<GrpcMethods>();
        _app.Use(admit).Use(new DirectRoutes(_app).ChooseAsync).UseRouting();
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

    public async Task StartAsync(CancellationToken cancellation)
    {
        await _app.StartAsync(cancellation);
        _firstCalls = Task.Run(MakeFirstCallsAsync, CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _firstCalls;
        using var deadline = new CancellationTokenSource(StopTimeout);
        await _app.StopAsync(deadline.Token);
        await _app.DisposeAsync();
        _stopping.Dispose();
    }

    /// <summary>Loads the code of a call and of its way to the leader, with requests that change nothing.</summary>
    private async Task MakeFirstCallsAsync()
    {
        try
        {
            await _own.CallAsync(_stopping.Token);
            await _layer.ProposeAsync(new Proposal { TimeToLive = new() }, _stopping.Token);

            // The first collection moves all that the start has left, and would stop the first clients for 50 ms.
            GC.Collect(generation: 1);
        }
        catch (Exception) when (_stopping.IsCancellationRequested)
        {
            // The node stops.
        }
        catch (Exception e)
        {
            // Without a leader, this logs nothing.
            _ = _layer.Log.Report(e);
        }
    }

    private void Configure(KestrelServerOptions kestrel, IPEndPoint address, int maxMessageBytes, Action<IConnectionBuilder> guard)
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
        kestrel.Listen(_own, listen => listen.Protocols = HttpProtocols.Http2);
        kestrel.Listen(address, listen =>
        {
            listen.Protocols = HttpProtocols.Http1AndHttp2;
            guard(listen);
            listen.Use(next => connection => ProtocolDetection.OnConnectionAsync(connection, next));
        });
    }
}
