using Lattice.Core.Disk;
using Lattice.Core.Replication;
using Lattice.Core.Storage;
using Lattice.Core.Telemetry;
using Lattice.Core.Tracing;

namespace Lattice.Core.Startup;

/// <summary>
/// What a node runs on. The engine is opened only after identity and log were validated, so that a rejected start changes nothing.
/// </summary>
internal sealed record NodeDevices(
    IDisk Disk,
    Lazy<IStateEngine> Engine,
    TimeProvider Time,
    Random Random,
    IReplicaTransport Transport,
    INodeScheduler Scheduler,
    LamportClock Lamport
)
{
    /// <summary>Measures the steps of writes; null: they are not measured.</summary>
    public WriteTimings? Timings { get; init; }

    /// <summary>Writes to groups that other nodes lead; null: this node moves no slots.</summary>
    public IGroupWriter? Writer { get; init; }

    /// <summary>Measures the reads of the engine; null: <see cref="Time"/> does. A simulation's time stands still during a read.</summary>
    public TimeProvider? ReadClock { get; init; }

    public StartProgress? Progress { get; init; }
}
