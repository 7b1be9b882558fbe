using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Calls;

internal static class CallServices
{
    public static IServiceCollection AddCalls(this IServiceCollection services) =>
        services
            .AddSingleton<FaultInjectionService>()
            .AddSingleton<ReplicaCalls>()
            .AddSingleton<OperatorCalls>()
            .AddSingleton<PeerListener>()
            .AddSingleton<NodeRelay>()
            .AddSingleton<CallHandlers>()
            .AddSingleton(static provided => provided.GetRequiredService<CallHandlers>().CreateDispatcher());
}
