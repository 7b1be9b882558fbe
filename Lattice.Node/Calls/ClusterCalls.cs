using Lattice.Node.Status;
using Lattice.Node.Telemetry;
using Lattice.Node.Usage;
using Lattice.Node.Verifiers;

namespace Lattice.Node.Calls;

internal sealed class ClusterCalls(StatusCollector statuses, TraceCollector traces, IncidentCollector incidents, ClusterUsage usage)
    : IClusterCalls
{
    public Task<ClusterStatus> GetStatusAsync(int timeoutMs) => statuses.GetAsync(timeoutMs);

    public Task<TraceStory> GetTraceAsync(int node, uint? group, int last, int timeoutMs) =>
        traces.GetStoryAsync(node, group, last, timeoutMs);

    public Task<IncidentHistory> GetIncidentsAsync() => incidents.AskAsync();

    public Task<TokenUsageReport> GetUsageAsync() => usage.GetAsync();
}
