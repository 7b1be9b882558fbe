using Lattice.Core.Disk;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Node.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Standby;

/// <summary>What a host provides so that a node can be a standby.</summary>
/// <param name="Options">Those that the node has after its promotion.</param>
/// <param name="OpenEngine">Opens the state in a directory, or creates it.</param>
public sealed record StandbyDevices(
    NodeCoreOptions Options,
    IDisk Disk,
    Func<string, IStateEngine> OpenEngine,
    IPeerConnector Peers,
    TimeProvider Time,
    Random Random,
    ILogger Logger
)
{
    /// <summary>Limits the reads of the scrub after its first round; 0: there is no further one.</summary>
    public long ScrubBytesPerSecond { get; init; }

    /// <summary>Returns why the host could not start the promoted node; null if it could.</summary>
    public Func<CancellationToken, Task<string?>> CheckStart { get; init; } = static _ => Task.FromResult<string?>(null);
}
