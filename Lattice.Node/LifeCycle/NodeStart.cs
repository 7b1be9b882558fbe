using System.Net;
using Lattice.Core.Hosting;
using Lattice.Node.Archiving;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.LifeCycle;

/// <summary>Gets each service only in the step that needs it, because a host creates this class before its own services.</summary>
internal sealed class NodeStart(NodeLifeCycle lifeCycle, IServiceProvider services) : INodeStart
{
    public bool HasServed => lifeCycle.Phase > NodePhase.Open;

    public void RequireProtections() => Get<ProtectionGuard>().ThrowIfUnprotected();

    public Task RequireProtectionsOfPeersAsync(IPeerConnector peers) =>
        Get<ProtectionGuard>().ThrowIfPeersRequireMoreAsync(peers, TimeProvider.System);

    public Task ExchangeWithdrawalsAsync() => Get<WithdrawalExchange>().BeforeStartAsync();

    public void Connect(IMembershipRoutes? membership) =>
        Get<PeerTransport>().Connect(membership is null ? Get<PeerRoutes>().Route : membership.Route, Get<ReplicaHost>().PeerUnreachable);

    public AddressedRoute CreateRoute(int node, EndPoint address) =>
        new(() => Get<IPeerConnector>().ConnectAsync(address, Get<PeerRoutes>().BeginningFor(node)));

    public Task ServeAsync(Action<Exception> failed, CancellationToken stopping)
    {
        Get<TargetWatch>().GuardClients(stopping);
        return lifeCycle.ServeAsync(Get<DivergenceHalt>(), [.. services.GetServices<IRebuildParticipant>()], failed, stopping);
    }

    public Task StartArchiverAsync(CancellationToken cancellation) => Get<Archiver>().StartAsync(cancellation);

    private T Get<T>()
        where T : notnull => services.GetRequiredService<T>();
}
