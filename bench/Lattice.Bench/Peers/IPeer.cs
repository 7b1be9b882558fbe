namespace Lattice.Bench.Peers;

/// <summary>A measured store: its servers on this machine, with durable writes.</summary>
internal interface IPeer : IAsyncDisposable
{
    /// <summary>Name in the tables.</summary>
    string Name { get; }

    /// <summary>Explains the tables: replicas, durability, and differences from the other peers.</summary>
    string Description { get; }

    /// <summary>The address for <see cref="StoreClients.ConnectAsync"/>, once the peer is started.</summary>
    string Address { get; }

    /// <summary>Starts the servers and waits until a write succeeds.</summary>
    Task StartAsync(CancellationToken cancellation);
}

/// <summary>A replicated peer whose leader can be killed or paused.</summary>
internal interface IReplicatedPeer : IPeer
{
    /// <summary>The processes of the nodes, by their numbers.</summary>
    LocalProcesses Processes { get; }

    /// <summary>Returns the node that orders the writes of all keys; 0: none.</summary>
    /// <param name="silent">A node that is killed or paused, and is not asked; 0: none.</param>
    /// <param name="cancellation">Cancels the question.</param>
    Task<int> LeaderAsync(int silent, CancellationToken cancellation);

    /// <summary>Restarts a killed node and waits until it has caught up.</summary>
    Task RestartAsync(int node, CancellationToken cancellation);
}

/// <summary>A client of a peer, shared by all clients of its process.</summary>
internal interface IStoreClient : IAsyncDisposable
{
    /// <summary>A durable write.</summary>
    Task WriteAsync(byte[] key, byte[] value, CancellationToken cancellation);

    /// <summary>A linearizable read.</summary>
    Task ReadAsync(byte[] key, CancellationToken cancellation);
}
