using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Core.Tracing;
using Microsoft.Extensions.Logging;

namespace Lattice.Core.Hosting;

/// <summary>Devices and services of a <see cref="ReplicaHost"/>.</summary>
/// <param name="Disk">For log and snapshots.</param>
/// <param name="Engine">The state engine, opened after identity and log were verified. Not disposed by the host.</param>
/// <param name="Random">Source of election timeouts, incarnations and ids of transactions. Must be thread-safe.</param>
/// <param name="Lamport">The node's Lamport clock, also used by the transport.</param>
public sealed record ReplicaHostDevices(
    IDisk Disk,
    Lazy<IStateEngine> Engine,
    TimeProvider Time,
    Random Random,
    IReplicaTransport Transport,
    ILogger Logger,
    LamportClock Lamport,
    LatticeMeter Meter
)
{
    /// <summary>Null: the host's threads run the replicas.</summary>
    internal IReplicaDriver? Driver { get; init; }

    /// <summary>Null: the threads of the replicas read no sockets.</summary>
    public SocketPoller? Sockets { get; init; }

    public StartProgress? Progress { get; init; }
}
