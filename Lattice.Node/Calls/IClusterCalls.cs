using Lattice.Grains.Access;

namespace Lattice.Node.Calls;

/// <summary>Status and administration of the whole cluster through this node, for its grains and its page. The caller authorizes.</summary>
public interface IClusterCalls
{
    Task<ClusterStatus> GetStatusAsync(int timeoutMs);

    /// <summary>Returns the topology for callers that do not follow slots.</summary>
    ClusterTopology GetBootstrapTopology();

    Task<TraceStory> GetTraceAsync(int node, uint? group, int last, int timeoutMs);

    Task<IncidentHistory> GetIncidentsAsync();

    Task<TokenUsageReport> GetUsageAsync();

    Task<bool> StopAsync(int node);

    Task<DrillReply> DrillAsync(int node, string kind, uint group, string who);

    Task<VerifyProgress> VerifyAsync(int node, bool begin);

    Task<BackupTicket> OpenBackupAsync(int node, Guid id, string who, uint[]? groups);

    Task<BackupPart> ReadBackupAsync(int node, Guid id, long number);

    Task<bool> CloseBackupAsync(int node, Guid id, bool isWhole);

    Task<TokenReply> ListTokensAsync();

    Task<TokenReply> CreateTokenAsync(TokenRecord token, string who);

    Task<TokenReply> RevokeTokenAsync(string name, string who);
}
