using System.Net;
using Lattice.Client.Gateways;
using Lattice.Grains;
using Lattice.Protocol.Threading;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Lattice.Client.Compatibility;

/// <summary>
/// An Orleans client for exactly one gateway. An Orleans client with several gateways distributes calls by itself, and detects a
/// lost gateway slowly. With one client for each gateway, this library chooses the node and the timeout of each call.
/// </summary>
internal sealed class OrleansConnection : IAsyncDisposable
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMilliseconds(200);

    private readonly IHost _host;

    private OrleansConnection(IHost host, int node, CancellationToken ended) =>
        (_host, Node, Ended, Client) = (host, node, ended, host.Services.GetRequiredService<IClusterClient>());

    public int Node { get; }

    public IClusterClient Client { get; }

    /// <summary>Cancelled when the connection ends, which is immediate if the node's process is killed.</summary>
    public CancellationToken Ended { get; }

    /// <param name="address">The gateway's address as configured, for messages.</param>
    /// <param name="endpoint">The resolved address.</param>
    /// <param name="options">The client's options.</param>
    /// <param name="activity">Records when bytes move.</param>
    /// <param name="deadline">Cancels the attempt.</param>
    /// <exception cref="LatticeAccessException">The node rejects this client.</exception>
    public static async Task<OrleansConnection> OpenAsync(
        string address,
        IPEndPoint endpoint,
        LatticeClientOptions options,
        ConnectionActivity activity,
        CancellationToken deadline
    )
    {
        // Fails with the first rejection that a call or the connection reports.
        var refused = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskWaits.Observe(refused.Task);
        var end = new CancellationTokenSource();

        // Until the connection is attempted, delays are local and do not count as silence of the node.
        using IDisposable work = activity.Work();
        IHost made = Build(address, endpoint, options, activity, (work, end), refused);
        try
        {
            Task<int> starting = StartAsync(made, deadline);
            TaskWaits.Observe(starting);
            Task<int> first = await Task.WhenAny(starting, refused.Task).ConfigureAwait(false);
            return new OrleansConnection(made, await first.ConfigureAwait(false), end.Token);
        }
        catch
        {
            await CloseAsync(made).ConfigureAwait(false);
            if (refused.Task.IsFaulted)
            {
                // The rejection is the cause; the caught exception is only its consequence.
                await refused.Task.ConfigureAwait(false);
            }

            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await CloseAsync(_host).ConfigureAwait(false);

    private static async Task<int> StartAsync(IHost host, CancellationToken deadline)
    {
        await host.StartAsync(deadline).WaitAsync(deadline).ConfigureAwait(false);
        return await host
            .Services.GetRequiredService<IClusterClient>()
            .GetGrain<INodeGrain>(0)
            .Id()
            .AsTask()
            .WaitAsync(deadline)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Stops an Orleans client. Orleans waits many seconds for calls to a lost node. Their results are not needed, so the rest
    /// happens in the background.
    /// </summary>
    private static async Task CloseAsync(IHost host)
    {
        Task closing = Task.Run(async () =>
        {
            try
            {
                using var timeout = new CancellationTokenSource(CloseTimeout);
                await host.StopAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            finally
            {
                host.Dispose();
            }
        });
        await Task.WhenAny(closing, Task.Delay(2 * CloseTimeout)).ConfigureAwait(false);
    }

    private static IHost Build(
        string address,
        IPEndPoint endpoint,
        LatticeClientOptions options,
        ConnectionActivity activity,
        (IDisposable Work, CancellationTokenSource End) until,
        TaskCompletionSource<int> refused
    )
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        if (options.LoggerFactory is not null)
        {
            builder.Services.AddSingleton<ILoggerFactory>(new ConnectionLoggers(options.LoggerFactory));
        }

        // The default lifetime would handle the signals of the application's process.
        builder.Services.AddSingleton<IHostLifetime, DetachedLifetime>();
        builder.UseOrleansClient(client =>
        {
            new GatewayDialer(until.Work.Dispose).AddTo(client.Services);
            client.UseStaticClustering(endpoint);

            // The node checks credentials before the cluster's name, so any name works until it is known.
            string name = options.ClusterName.Length > 0 ? options.ClusterName : LatticeClientOptions.DefaultName;
            client.Configure<ClusterOptions>(o => (o.ClusterId, o.ServiceId) = (name, name));
            client.AddCredentials(
                options.Token,
                options.Tls,
                refusal => refused.TrySetException(new LatticeAccessException(refusal.Refusal, refusal.Message, refusal)),
                problem => refused.TrySetException(ClientTls.Failure(address, problem))
            );

            // OpenAsync has a deadline of its own.
            client.Configure<ConnectionOptions>(o => o.OpenConnectionTimeout = Timeout.InfiniteTimeSpan);
            client.Configure<GatewayOptions>(o => o.GatewayListRefreshPeriod = TimeSpan.FromSeconds(1));
            client.Configure<ClientConnectionOptions>(o =>
                o.ConfigureConnection(connections =>
                    connections.Use(
                        async (context, next) =>
                        {
                            context.Transport = new ObservedTransport(context.Transport, activity);
                            try
                            {
                                await next().ConfigureAwait(false);
                            }
                            finally
                            {
                                await until.End.CancelAsync().ConfigureAwait(false);
                            }
                        }
                    )
                )
            );
            client.Configure<ClientMessagingOptions>(o => o.ResponseTimeout = options.RequestTimeout);
            if (ClientActivity.Source.HasListeners())
            {
                // Propagation costs time in each call, so it is added only if the application traces.
                client.AddActivityPropagation();
            }
        });
        return builder.Build();
    }

    /// <summary>Does nothing: the gateway starts and stops the host.</summary>
    private sealed class DetachedLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
