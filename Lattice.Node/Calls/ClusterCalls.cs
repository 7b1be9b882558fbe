using Lattice.Grains.Access;
using Lattice.Node.Routing;
using Lattice.Node.Status;
using Lattice.Node.Telemetry;
using Lattice.Node.Tokens;
using Lattice.Node.Usage;
using Lattice.Node.Verifiers;

namespace Lattice.Node.Calls;

internal sealed class ClusterCalls(
    StatusCollector statuses,
    TopologySource topology,
    TraceCollector traces,
    IncidentCollector incidents,
    ClusterUsage usage,
    NodeRelay relay,
    TokenService tokens
) : IClusterCalls
{
    public Task<ClusterStatus> GetStatusAsync(int timeoutMs) => statuses.GetAsync(timeoutMs);

    public ClusterTopology GetBootstrapTopology() => topology.Get(isCurrent: false);

    public Task<TraceStory> GetTraceAsync(int node, uint? group, int last, int timeoutMs) =>
        traces.GetStoryAsync(node, group, last, timeoutMs);

    public Task<IncidentHistory> GetIncidentsAsync() => incidents.AskAsync();

    public Task<TokenUsageReport> GetUsageAsync() => usage.GetAsync();

    public Task<bool> StopAsync(int node) => relay.StopAsync(node);

    public Task<DrillReply> DrillAsync(int node, string kind, uint group, string who) => relay.DrillAsync(node, kind, group, who);

    public Task<VerifyProgress> VerifyAsync(int node, bool begin) => relay.VerifyAsync(node, begin);

    public Task<BackupTicket> OpenBackupAsync(int node, Guid id, string who, uint[]? groups) =>
        relay.OpenBackupAsync(node, id, who, groups);

    public Task<BackupPart> ReadBackupAsync(int node, Guid id, long number) => relay.ReadBackupAsync(node, id, number);

    public Task<bool> CloseBackupAsync(int node, Guid id, bool isWhole) => relay.CloseBackupAsync(node, id, isWhole);

    public Task<TokenReply> ListTokensAsync() => tokens.ListAsync();

    public Task<TokenReply> CreateTokenAsync(TokenRecord token, string who) => tokens.CreateAsync(token, who);

    public Task<TokenReply> RevokeTokenAsync(string name, string who) => tokens.RevokeAsync(name, who);
}
