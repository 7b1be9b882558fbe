using Lattice.Grains.Access;

namespace Lattice.Node.Admission;

/// <summary>Applies the limits of tokens to requests in other protocols. A node has it only if clients need tokens.</summary>
public interface IRequestGate
{
    /// <summary>Executes a batch if the client may send it.</summary>
    /// <returns>The reply, or else the rejection.</returns>
    ValueTask<(ShardReply? Reply, AccessRefusedException? Rejection)> ServeAsync(
        ClientIdentity client,
        uint group,
        bool isWrite,
        ShardRequest request,
        Func<ShardRequest, ValueTask<ShardReply>> execute
    );

    /// <summary>Counts one request to another key space. Returns the rejection if the quota of requests is reached.</summary>
    /// <param name="isLimited">False if no quota rejects the request.</param>
    AccessRefusedException? Count(TokenRecord token, bool isLimited);
}
