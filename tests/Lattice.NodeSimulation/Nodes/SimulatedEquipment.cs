using Lattice.Core.Disk;
using Lattice.Core.Hosting;
using Lattice.Core.Startup;
using Lattice.Core.Storage;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>Gives a node the state engine, the disk and the network of its machine.</summary>
internal sealed class SimulatedEquipment(Silos silos, SimulatedNode node, NodeCoreOptions options, NodeDevices devices, ILogger log)
    : INodeEquipment
{
    public ReplicaHostOptions Options { get; } = new() { Node = options, WorkerThreads = 1 };

    public IPeerConnector Peers { get; } = new SimulatedConnector(silos, node);

    /// <summary>The rows are not on the simulated disk. A file stands for them, so that they go where their directory goes.</summary>
    public IStateEngine OpenEngine()
    {
        if (silos.Standby is not null)
        {
            return node.Process.Machine.UseStoreIn(options.StateDirectory).Open();
        }

        string marker = Path.Combine(options.StateDirectory, "CURRENT");
        if (!devices.Disk.Exists(marker))
        {
            node.Process.Machine.Store.Wipe();
            devices.Disk.CreateDirectory(options.StateDirectory);
            devices.Disk.Open(marker, DiskFileMode.Create).Dispose();
        }

        devices.Disk.SyncDirectory(options.StateDirectory);
        return node.Process.Machine.Store.Open();
    }

    public ReplicaHostDevices DevicesWith(Lazy<IStateEngine> engine) =>
        new(devices.Disk, engine, node.Clock, devices.Random, devices.Transport, log, devices.Lamport, node.Meter)
        {
            Driver = node.Process,
        };
}
