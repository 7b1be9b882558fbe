namespace Lattice.Node.Compatibility;

/// <summary>Executes the batches of callers that send each key to the group which had it at the bootstrap.</summary>
public interface IHomeGroups
{
    ValueTask<ShardReply> WriteAsync(uint home, ShardRequest request);

    Task<ShardReply> QueryAsync(uint home, ShardRequest request);
}
