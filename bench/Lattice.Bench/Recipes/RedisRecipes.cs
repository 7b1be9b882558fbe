using StackExchange.Redis;

namespace Lattice.Bench.Recipes;

/// <summary>The lock is that of StackExchange.Redis. It has no queue and no fencing token, so waiters poll.</summary>
internal sealed class RedisRecipes(IDatabase database) : IRecipes
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    public Task IncrementAsync(string key) => database.StringIncrementAsync(key);

    public async Task LockAndReleaseAsync(string name)
    {
        string owner = $"{Guid.NewGuid():N}";
        while (!await database.LockTakeAsync(name, owner, IRecipes.TimeToLive))
        {
            await Task.Delay(Poll);
        }

        // One round trip on every version of the server.
        await database.ScriptEvaluateAsync("if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end", [name], [owner]);
    }

    public Task SetAsync(string key, byte[] value) => database.StringSetAsync(key, value, IRecipes.TimeToLive);

    public Task GetAsync(string key) => database.StringGetAsync(key);
}
