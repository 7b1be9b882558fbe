using Lattice.Core.Replication;
using Lattice.Core.Tracing;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Peers;

internal static class PeerServices
{
    public static IServiceCollection AddPeers(this IServiceCollection services) =>
        services
            .AddSingleton<LamportClock>()
            .AddSingleton<PeerLinks>()
            .AddSingleton<MemberDirectory>()
            .AddWithEntry<PeerDirectory, IPeerDirectory>()
            .AddSingleton<PeerRoutes>()
            .AddWithEntry<PeerTransport, IReplicaTransport>()
            .AddSingleton<DuplicateNodes>()
            .AddSingleton<StartNotices>()
            .AddSingleton<JointStop>()
            .AddHostedService<PeerMonitor>();
}
