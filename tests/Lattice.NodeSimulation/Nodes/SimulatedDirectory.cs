using System.Reflection;
using Lattice.Node.Calls;
using Lattice.Protocol.Peers;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The membership, and Orleans' calls to the grain services of other nodes.</summary>
internal sealed class SimulatedDirectory(Silos silos, SimulatedNode self) : IPeerProcesses
{
    private readonly Dictionary<(SimulatedNode, Type), object> _proxies = [];

    public IReadOnlyList<(int Node, PeerProcess Address)> Known => [.. silos.Members.Values.Select(node => (node.Id, node.Address))];

    public IReplicaCalls? ReplicasOf(int node) => ProxyOf<IReplicaCalls, ReplicaCalls>(node);

    public IOperatorCalls? OperatorOf(int node) => ProxyOf<IOperatorCalls, OperatorCalls>(node);

    public Task DeclareDeadAsync(PeerProcess process) => Task.FromResult(silos.Members.Remove(process.Port));

    private TCalls? ProxyOf<TCalls, THandler>(int node)
        where TCalls : class
        where THandler : TCalls
    {
        if (!silos.Members.TryGetValue(node, out SimulatedNode? target))
        {
            return null;
        }

        if (!_proxies.TryGetValue((target, typeof(TCalls)), out object? proxy))
        {
            _proxies[(target, typeof(TCalls))] = proxy = DispatchProxy.Create<TCalls, CallProxy>();
            ((CallProxy)proxy).Route = (silos, self, target, static host => host.Get<THandler>());
        }

        return (TCalls)proxy;
    }
}
