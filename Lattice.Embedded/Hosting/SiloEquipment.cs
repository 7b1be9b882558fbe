using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Core.Tracing;
using Lattice.Embedded.Connections;
using Lattice.Embedded.Peers;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Lattice.Node.Settings;
using Lattice.Protocol.Threading;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Hosting;

/// <summary>Gives a node RocksDB, this machine's disk and clock, and the connections of its silo.</summary>
internal sealed class SiloEquipment(
    NodeSettings settings,
    IReplicaTransport transport,
    LamportClock lamport,
    LatticeMeter meter,
    SocketPoller sockets,
    StartReporter start,
    ILoggerFactory loggers,
    IServiceProvider services
) : INodeEquipment
{
    public ReplicaHostOptions Options { get; } = ReplicaOptions.Of(settings, MemoryBudget.Of(settings));

    public IPeerConnector Peers { get; } = FrameConnector.WithoutReplicas(services);

    public IStateEngine OpenEngine() =>
        RocksDbEngine.Open(Options.Node.StateDirectory, MemoryBudget.Of(settings).State(OpenFileLimit.Value));

    public ReplicaHostDevices DevicesWith(Lazy<IStateEngine> engine) =>
        new(
            new PhysicalDisk(),
            engine,
            TimeProvider.System,
            Random.Shared,
            transport,
            loggers.CreateLogger("Lattice.Replicas"),
            lamport,
            meter
        )
        {
            Sockets = sockets,
            Progress = (step, bytes) => start.Report(step, bytes, TellPeers),
        };

    private void TellPeers(string step) => TaskWaits.Observe(StartNotices.SendAsync(settings, step, Peers, TimeProvider.System));
}
