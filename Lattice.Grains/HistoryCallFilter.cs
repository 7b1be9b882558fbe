using Lattice.Core.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Grains;

/// <summary>Refuses calls between nodes of different histories. When a partition heals, a call may arrive before the first frame.</summary>
internal sealed class HistoryCallFilter(IServiceProvider services) : IOutgoingGrainCallFilter, IIncomingGrainCallFilter
{
    private const string Key = "lattice.history";

    // Lazy, because Orleans creates its filters before the services that the replicas need.
    private ReplicaHost Host => field ??= services.GetRequiredService<ReplicaHost>();

    public Task Invoke(IOutgoingGrainCallContext context) => IsBetweenNodes(context) ? SendAsync(context) : context.Invoke();

    public Task Invoke(IIncomingGrainCallContext context) =>
        IsBetweenNodes(context) && RequestContext.Get(Key) is ulong caller && Host.HasOtherHistoryThan(caller)
            ? throw new SiloUnavailableException("The node has another history of the cluster. See 'lattice status'.")
            : context.Invoke();

    private static bool IsBetweenNodes(IGrainCallContext call) => call.Grain is IReplicaService or IOperatorService;

    private async Task SendAsync(IOutgoingGrainCallContext call)
    {
        RequestContext.Set(Key, Host.HistoryId);
        await call.Invoke().ConfigureAwait(false);
    }
}
