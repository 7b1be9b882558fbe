using Lattice.Core.Hosting;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Node.Peers;

namespace Lattice.Node.LifeCycle;

/// <summary>What a host provides so that a node can open its data.</summary>
public interface INodeEquipment
{
    ReplicaHostOptions Options { get; }

    /// <summary>Reaches the other nodes while this one has no replicas.</summary>
    IPeerConnector Peers { get; }

    /// <summary>Opens the state in the data directory, or creates it.</summary>
    IStateEngine OpenEngine();

    ReplicaHostDevices DevicesWith(Lazy<IStateEngine> engine);
}
