namespace Lattice.Node.Routing;

/// <summary>Reads and writes that the node makes for itself, without admission: for a layer above the records, or for its page.</summary>
public interface IOwnRequests
{
    /// <summary>Returns the node that presumably leads a group; 0 if none is known.</summary>
    int LeaderOf(uint group);

    /// <summary>Completes when the group may have another leader than the known one.</summary>
    Task LeaderChange(uint group, int known);

    /// <summary>Notes that a node has not answered as the leader of a group.</summary>
    void ReportNotLeader(uint group, int node);

    /// <summary>Executes a write batch, which may change reserved records.</summary>
    ValueTask<ShardReply> WriteAsync(uint group, ShardRequest request);

    Task<ShardReply> QueryAsync(uint group, ShardRequest request);
}
