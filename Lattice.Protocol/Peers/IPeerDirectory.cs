namespace Lattice.Protocol.Peers;

/// <summary>Calls the running nodes that have this node's history. A node provides it.</summary>
internal interface IPeerDirectory
{
    /// <summary>Returns null if the membership does not list the node as running, or if it has another history.</summary>
    IReplicaCalls? Find(int node);

    /// <summary>Queries a node. Returns the default value if it is down or slow, fails, or runs a version without the call.</summary>
    Task<T?> AskAsync<T>(int node, Func<IReplicaCalls, ValueTask<T>> query, TimeSpan timeout);
}
