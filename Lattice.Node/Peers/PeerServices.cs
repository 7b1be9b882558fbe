using Lattice.Core.Tracing;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Peers;

internal static class PeerServices
{
    public static IServiceCollection AddPeers(this IServiceCollection services) =>
        services
            .AddSingleton<LamportClock>()
            .AddSingleton<PeerLinks>()
            .AddSingleton<MemberDirectory>()
            .AddSingleton<PeerRoutes>()
            .AddSingleton<PeerTransport>()
            .AddSingleton<DuplicateNodes>()
            .AddSingleton<StartNotices>()
            .AddSingleton<JointStop>()
            .AddHostedService<PeerMonitor>();
}
