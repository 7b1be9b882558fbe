using Lattice.Core.Disk;
using Lattice.Core.Histories;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Peers;
using Lattice.Embedded.Requests;
using Lattice.Embedded.Security;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Settings;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;
using Lattice.Silo.Hosting;
using Lattice.Silo.Monitoring;
using Lattice.Silo.Security;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Standby;

/// <summary>
/// Runs a <see cref="StandbyNode"/> in the process of <c>lattice start</c>. It has no silo, and frees all ports for the one that follows.
/// </summary>
internal sealed class StandbyHost(NodeSettings settings, SystemdWatchdog watchdog, Action<IEndpointRouteBuilder> mapMetrics)
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns when the node is to start as an ordinary one: at once, unless it is a standby.</summary>
    /// <param name="abandoned">Why the node has just refused to start with its data; null if it has not.</param>
    /// <param name="cancellation">Requests a stop.</param>
    public async Task RunIfDueAsync(AbandonedHistoryException? abandoned, CancellationToken cancellation)
    {
        var node = new NodeInfo(settings, TimeProvider.System.GetUtcNow());
        if (abandoned is null && !StandbyNode.IsDue(node, new PhysicalDisk()))
        {
            return;
        }

        await using WebApplication app = Build(node);
        SecurityWiring.Check(app.Services);
        StandbyNode standby = app.Services.GetRequiredService<StandbyNode>();
        standby.Open(abandoned);
        StandbyServices.AddMetrics(app.Services.GetRequiredService<LatticeMeter>(), standby, node, TimeProvider.System);
        HealthListener.Restrict(app);
        HttpGuard.Use(app);
        StandbyPage.Map(app, standby, node);
        mapMetrics(app);

        await using WebApplication ports = StandbyPorts.Build(settings, standby, app.Services);
        await app.StartAsync(cancellation);
        await ports.StartAsync(cancellation);
        new SystemdNotifier().Notify(ServiceState.Ready);
        watchdog.Begin();
        try
        {
            await Task.Run(() => standby.RunAsync(cancellation), CancellationToken.None);
        }
        finally
        {
            using var deadline = new CancellationTokenSource(StopTimeout);
            await Task.WhenAll(ports.StopAsync(deadline.Token), app.StopAsync(deadline.Token));
        }
    }

    private WebApplication Build(NodeInfo node)
    {
        WebApplicationBuilder builder = NodeBuilder.Create(settings);
        IServiceCollection services = builder.Services;
        services.AddSingleton<IHostLifetime, DetachedLifetime>();
        services.AddSingleton(settings).AddSingleton(node).AddSingleton(TimeProvider.System).AddSingleton<LatticeMeter>();
        services.AddSingleton<ConnectionLog>().AddSingleton<PortGuards>().AddSingleton<RequestReceiver>();
        ConnectionGuards.AddTo(services, settings.Security);
        if (settings.Security.ServesOnlyOwnUser)
        {
            ConnectionGuards.AdmitOnlyOwnUser(services, settings.Storage.DataDirectory);
        }

        bool checksTokens = settings.Security.TokensFile.Length > 0;
        if (checksTokens)
        {
            services.AddSingleton(new TokenFile(settings.Security.TokensFile)).AddSingleton<ITokenFile, WatchedTokenFile>();
        }

        services.AddStandby(checksTokens);
        services.AddSingleton(provided => new StandbyNode(node, DevicesOf(provided), provided.GetRequiredService<ILogger<StandbyNode>>()));
        return NodeBuilder.Build(builder);
    }

    private StandbyDevices DevicesOf(IServiceProvider services)
    {
        MemoryBudget memory = MemoryBudget.Of(settings);
        return new StandbyDevices(
            ReplicaOptions.Of(settings, memory).Node,
            new PhysicalDisk(),
            directory => RocksDbEngine.Open(directory, memory.State(OpenFileLimit.Value)),
            FrameConnector.WithoutReplicas(services, settings.Self.Address),
            TimeProvider.System,
            Random.Shared
        );
    }
}
