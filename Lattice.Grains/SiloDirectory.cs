using System.Collections.Frozen;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Lattice.Grains;

/// <summary>
/// Finds the current silos of the nodes. Membership lists the silo of node N as <c>node-N</c>; its address changes with each
/// start. Keeps the last known snapshot so that nodes reach each other while the membership database is unavailable.
/// </summary>
internal sealed class SiloDirectory(IServiceProvider services) : IPeerProcesses, IMembershipRoutes, IDisposable
{
    // Lazy, because the membership depends on the connections, whose middleware uses this class.
    private readonly Lazy<IClusterMembershipService> _membership = new(services.GetRequiredService<IClusterMembershipService>);
    private readonly Lock _renewal = new();
    private PeerSnapshot? _snapshot;

    public IReadOnlyList<(int Node, PeerProcess Address)> Known =>
        [.. Current().Values.Select(p => (p.Node, SiloProcesses.ProcessOf(p.Address)))];

    public IReplicaCalls? ReplicasOf(int node) => Current().GetValueOrDefault(node)?.Replica;

    public IOperatorCalls? OperatorOf(int node) => Current().GetValueOrDefault(node)?.Operator;

    public Task DeclareDeadAsync(PeerProcess process) => _membership.Value.TryKill(SiloProcesses.SiloOf(process));

    public IPeerRoute? Route(int node) => Current().GetValueOrDefault(node)?.Route;

    public void Dispose()
    {
        foreach (Peer peer in _snapshot?.Peers.Values ?? [])
        {
            peer.Route.Dispose();
        }
    }

    private FrozenDictionary<int, Peer> Current()
    {
        ClusterMembershipSnapshot snapshot = _membership.Value.CurrentSnapshot;
        PeerSnapshot? known = Volatile.Read(ref _snapshot);
        if (known is not null && known.Version == snapshot.Version)
        {
            return known.Peers;
        }

        lock (_renewal)
        {
            return Renew(snapshot, _snapshot);
        }
    }

    private FrozenDictionary<int, Peer> Renew(ClusterMembershipSnapshot snapshot, PeerSnapshot? known)
    {
        if (known is not null && known.Version >= snapshot.Version)
        {
            return known.Peers;
        }

        var peers = new Dictionary<int, Peer>();
        foreach (ClusterMember member in snapshot.Members.Values)
        {
            if (member.Status is SiloStatus.Dead or SiloStatus.None or SiloStatus.Created || !NodeInfo.TryParse(member.Name, out int node))
            {
                continue;
            }

            // Membership lists a restarted node twice until its old silo is declared dead. The newer one is used.
            if (peers.TryGetValue(node, out Peer? other) && other.Address.Generation > member.SiloAddress.Generation)
            {
                continue;
            }

            Peer? former = known?.Peers.GetValueOrDefault(node);
            if (former is not null && former.Address.Equals(member.SiloAddress))
            {
                peers[node] = former;
                continue;
            }

            SiloAddress silo = member.SiloAddress;
            peers[node] = new Peer(
                node,
                silo,
                new Client<IReplicaService>(services).On(silo),
                new Client<IOperatorService>(services).On(silo),
                services.GetRequiredService<INodeStart>().CreateRoute(node, silo.Endpoint)
            );
        }

        var renewed = new PeerSnapshot(snapshot.Version, peers.ToFrozenDictionary());
        Volatile.Write(ref _snapshot, renewed);
        foreach (Peer former in known?.Peers.Values ?? [])
        {
            if (!ReferenceEquals(renewed.Peers.GetValueOrDefault(former.Node), former))
            {
                former.Route.Dispose();
            }
        }

        return renewed.Peers;
    }

    private sealed record Peer(int Node, SiloAddress Address, IReplicaCalls Replica, IOperatorCalls Operator, AddressedRoute Route);

    private sealed class Client<T>(IServiceProvider services) : GrainServiceClient<T>(services)
        where T : IGrainService
    {
        public T On(SiloAddress silo) => GetGrainService(silo);
    }

    private sealed record PeerSnapshot(MembershipVersion Version, FrozenDictionary<int, Peer> Peers);
}
