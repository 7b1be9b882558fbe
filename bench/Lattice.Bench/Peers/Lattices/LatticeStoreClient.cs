using Lattice.Client;

namespace Lattice.Bench.Peers.Lattices;

/// <summary>Lattice's own client, shared by all clients of a process.</summary>
internal sealed class LatticeStoreClient(LatticeClient client) : IOrderedClient, IExpiringClient, ITransactionalClient
{
    /// <summary>Connects to a cluster.</summary>
    /// <param name="address">Its <see cref="LatticePeer.Address"/>.</param>
    /// <param name="cancellation">Cancels the attempt.</param>
    public static async Task<LatticeStoreClient> ConnectAsync(string address, CancellationToken cancellation) =>
        new(await LatticeClient.ConnectAsync(Options(address), cancellation).ConfigureAwait(false));

    /// <summary>Options of a client.</summary>
    /// <param name="address">
    /// The cluster's name and its gateways, separated by commas.
    /// A token and the folder of <see cref="Certificates"/> may follow, each after '#'.
    /// </param>
    public static LatticeClientOptions Options(string address)
    {
        string[] parts = address.Split('#')[0].Split(',');
        var options = new LatticeClientOptions
        {
            ClusterName = parts[0],
            Token = address.Split('#').ElementAtOrDefault(1),
            RequestTimeout = TimeSpan.FromSeconds(30),
        };
        if (address.Split('#') is [_, _, var folder] && new Certificates(folder) is var files)
        {
            options.Tls = new LatticeTls(files.Certificate, files.Key, files.Authority);
        }

        foreach (string gateway in parts[1..])
        {
            options.Gateways.Add(gateway);
        }

        return options;
    }

    public Task WriteAsync(byte[] key, byte[] value, CancellationToken cancellation) =>
        client.PutAsync(key, value, cancellation: cancellation);

    public Task ReadAsync(byte[] key, CancellationToken cancellation) => client.GetAsync(key.AsMemory(), cancellation: cancellation);

    public Task WriteAsync(byte[] key, byte[] value, TimeSpan timeToLive, CancellationToken cancellation) =>
        client.PutAsync(key, value, timeToLive, cancellation);

    public Task ScanAsync(byte[] from, int limit, CancellationToken cancellation) =>
        client.ScanPageAsync(new KeyRange(from, IOrderedClient.EndOf(from)), limit, cancellation: cancellation);

    public Task TransferAsync(string from, string to, CancellationToken cancellation) =>
        client.Transaction().Increment(from, -1).Increment(to, 1).CommitAsync(cancellation);

    public Task OrderAsync(string key, byte[] value, string total, CancellationToken cancellation) =>
        client.Transaction().Put(key, value).Increment(total, 1).CommitAsync(cancellation);

    public ValueTask DisposeAsync() => client.DisposeAsync();
}
