using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Hosting;
using Lattice.Embedded.Peers;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Settings;
using Lattice.Node.Standby;
using Lattice.Silo.Configuration;
using Lattice.Silo.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting.Systemd;
using Microsoft.Extensions.Logging;
using OpenTelemetry.Metrics;

namespace Lattice.Silo.Standby;

/// <summary>Gives a following node its devices, and serves its ports until the silo starts and takes them.</summary>
/// <param name="node">Services of the node. Those that need its replicas would wait for the end of this phase.</param>
/// <param name="mapMetrics">Adds <c>/metrics</c>.</param>
/// <param name="stopping">Requests a stop.</param>
internal sealed class StandbyEquipment(IServiceProvider node, Action<IEndpointRouteBuilder> mapMetrics, CancellationToken stopping)
    : IStandbyEquipment
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    public StandbyDevices Devices
    {
        get
        {
            NodeSettings settings = node.GetRequiredService<NodeSettings>();
            ReplicaHostOptions options = node.GetRequiredService<SiloEquipment>().Options;
            var start = new StartCheck(settings);
            return new StandbyDevices(
                options.Node,
                new PhysicalDisk(),
                directory => RocksDbEngine.Open(directory, MemoryBudget.Of(settings).State(OpenFileLimit.Value)),
                FrameConnector.WithoutReplicas(node, settings.Self.Address),
                TimeProvider.System,
                Random.Shared,
                node.GetRequiredService<ILogger<StandbyNode>>()
            )
            {
                ScrubBytesPerSecond = options.ScrubBytesPerSecond,
                CheckStart = stop => Task.Run(() => start.RunAsync(stop), stop),
            };
        }
    }

    public async Task ListenWhileAsync(StandbyNode standby, Func<CancellationToken, Task> follow)
    {
        // The figures of this phase end with it. The export through OTLP would begin only with the silo.
        using var meter = new LatticeMeter();
        StandbyServices.AddMetrics(meter, standby, node.GetRequiredService<NodeInfo>(), TimeProvider.System);
        _ = node.GetService<MeterProvider>();

        await using WebApplication page = StandbyPage.Build(standby, node);
        await using WebApplication ports = StandbyPorts.Build(standby, node, meter);
        mapMetrics(page);
        await page.StartAsync(stopping);
        await ports.StartAsync(stopping);
        node.GetRequiredService<ISystemdNotifier>().Notify(ServiceState.Ready);
        node.GetRequiredService<SystemdWatchdog>().Begin();
        try
        {
            await Task.Run(() => follow(stopping), CancellationToken.None);
        }
        finally
        {
            using var deadline = new CancellationTokenSource(StopTimeout);
            await Task.WhenAll(ports.StopAsync(deadline.Token), page.StopAsync(deadline.Token));
        }
    }
}
