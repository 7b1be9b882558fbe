using Lattice.Node.Standby;

namespace Lattice.Node.LifeCycle;

/// <summary>What a host provides so that a node can follow a primary.</summary>
public interface IStandbyEquipment
{
    StandbyDevices Devices { get; }

    /// <summary>Serves the node's ports while it follows, and frees them afterwards.</summary>
    /// <param name="follow">Ends with the phase, or when the host stops.</param>
    Task ListenWhileAsync(StandbyNode standby, Func<CancellationToken, Task> follow);
}
