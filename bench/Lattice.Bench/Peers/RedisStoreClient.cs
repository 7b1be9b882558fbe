using StackExchange.Redis;

namespace Lattice.Bench.Peers;

/// <summary>One multiplexed connection, as applications use it.</summary>
internal sealed class RedisStoreClient(ConnectionMultiplexer connection) : IExpiringClient
{
    private readonly IDatabase _database = connection.GetDatabase();

    public Task WriteAsync(byte[] key, byte[] value, CancellationToken cancellation) => _database.StringSetAsync(key, value);

    public Task WriteAsync(byte[] key, byte[] value, TimeSpan timeToLive, CancellationToken cancellation) =>
        _database.StringSetAsync(key, value, timeToLive);

    public Task ReadAsync(byte[] key, CancellationToken cancellation) => _database.StringGetAsync(key);

    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
