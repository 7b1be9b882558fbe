using Lattice.Core.Investigation;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Calls;

internal static class CallServices
{
    public static IServiceCollection AddCalls(this IServiceCollection services) =>
        services
            .AddSingleton<FaultInjectionService>()
            .AddWithEntry<ReplicaCalls, IReplicaCalls>()
            .AddWithEntry<OperatorCalls, IOperatorCalls>()
            .AddWithEntry<PeerListener, IPeerListener>()
            .AddSingleton<NodeRelay>()
            .AddSingleton<EvidenceAnswers>()
            .AddSingleton<IClusterCalls, ClusterCalls>()
            .AddSingleton<CallHandlers>()
            .AddSingleton(static provided => provided.GetRequiredService<CallHandlers>().CreateDispatcher());
}
