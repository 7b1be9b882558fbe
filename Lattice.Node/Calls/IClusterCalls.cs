namespace Lattice.Node.Calls;

/// <summary>The state of the whole cluster through this node, for its page. The caller authorizes.</summary>
public interface IClusterCalls
{
    Task<ClusterStatus> GetStatusAsync(int timeoutMs);

    Task<TraceStory> GetTraceAsync(int node, uint? group, int last, int timeoutMs);

    Task<IncidentHistory> GetIncidentsAsync();

    Task<TokenUsageReport> GetUsageAsync();
}
