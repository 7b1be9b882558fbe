using Lattice.Core.Investigation;
using Lattice.Node.Admission;
using Lattice.Node.Divergences;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.LifeCycle;

internal static class LifeCycleServices
{
    public static IServiceCollection AddLifeCycle(this IServiceCollection services) =>
        services
            .AddSingleton<FollowedTokens>(static provided => provided.GetRequiredService<NodeLifeCycle>().FindFollowedTokens)
            .AddSingleton<IEvidencePeers, EvidencePeers>()
            .AddSingleton<DivergenceInvestigation>()
            .AddSingleton<DivergenceHalt>()
            .AddSingleton<INodeStart, NodeStart>()
            .AddWithEntry<NodeStop, INodeStop>()
            .AddHostedService<DivergenceFollowUp>();
}
