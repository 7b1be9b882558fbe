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

/// <summary>A peer whose servers are all children of this process.</summary>
internal interface ILocalPeer : IPeer
{
    /// <summary>The processes of the nodes, by their numbers.</summary>
    LocalProcesses Processes { get; }
}

/// <summary>A replicated peer whose leader can be killed or paused.</summary>
internal interface IReplicatedPeer : ILocalPeer
{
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

/// <summary>A client of a store that keeps its keys in order.</summary>
internal interface IOrderedClient : IStoreClient
{
    /// <summary>Reads the records from a key on, up to the end of its first segment, such as <c>ycsb/</c>.</summary>
    Task ScanAsync(byte[] from, int limit, CancellationToken cancellation);

    static byte[] EndOf(byte[] from) => [.. from.AsSpan(0, Array.IndexOf(from, (byte)'/')), (byte)('/' + 1)];
}

/// <summary>A client of a store in which each record can have a time to live of its own.</summary>
internal interface IExpiringClient : IStoreClient
{
    Task WriteAsync(byte[] key, byte[] value, TimeSpan timeToLive, CancellationToken cancellation);
}

/// <summary>A client of a store with transactions over any keys.</summary>
internal interface ITransactionalClient : IStoreClient
{
    /// <summary>Moves one unit from a counter to another one.</summary>
    Task TransferAsync(string from, string to, CancellationToken cancellation);

    /// <summary>Writes a record, and adds one to a counter.</summary>
    Task OrderAsync(string key, byte[] value, string total, CancellationToken cancellation);
}
