using System.Text;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Grains;

/// <summary>
/// Reads and writes records through a shard grain. A write is executed once, also through failovers and splits. Every method throws a
/// <see cref="ShardException"/> if the cluster rejects the request or does not answer.
/// </summary>
public static class ShardGrainExtensions
{
    // That of LatticeClient, which outlasts a failover.
    private const int TimeoutMs = 10_000;

    /// <summary>Returns the grain of the group that has a key. The grain keeps serving the key if that moves to another group.</summary>
    public static async Task<IShardGrain> GetShardAsync(this IGrainFactory grains, string key) =>
        grains.GetGrain<IShardGrain>(await grains.GetGrain<INodeGrain>(0).GroupOf(SlotHash.SlotOf(Bytes(key))));

    /// <summary>Returns the record of a key; null if it has none.</summary>
    public static async Task<LatticeRecord?> GetAsync(this IShardGrain shard, string key) =>
        QueryBatch.DecodeGets(await SendAsync(shard.Query, QueryBatch.EncodeGets([Bytes(key)])))[0];

    /// <summary>Writes a record, and returns its revision.</summary>
    public static async Task<ulong> PutAsync(this IShardGrain shard, string key, ReadOnlyMemory<byte> value, TimeSpan? timeToLive = null) =>
        (await shard.ExecuteAsync(new Command([], [Operation.Put(Bytes(key), value, timeToLive)]))).Revision;

    /// <summary>Deletes a record, and returns whether it existed.</summary>
    public static async Task<bool> DeleteAsync(this IShardGrain shard, string key) =>
        (await shard.ExecuteAsync(new Command([], [Operation.Delete(Bytes(key))]))).Records[0] is not null;

    /// <summary>Writes a record if it is still the one that the caller has read. Returns whether it was.</summary>
    /// <param name="shard">The grain.</param>
    /// <param name="key">The key.</param>
    /// <param name="expected">The record that was read; null if the key had none. Only its revision is compared.</param>
    /// <param name="value">The new value.</param>
    /// <param name="timeToLive">Its time to live; null: it never expires.</param>
    public static async Task<bool> CompareAndSetAsync(
        this IShardGrain shard,
        string key,
        LatticeRecord? expected,
        ReadOnlyMemory<byte> value,
        TimeSpan? timeToLive = null
    )
    {
        byte[] bytes = Bytes(key);
        Condition isUnchanged = expected is null ? Condition.IsAbsent(bytes) : Condition.HasRevision(bytes, expected.Revision);
        CommandResult result = await shard.ExecuteAsync(new Command([isUnchanged], [Operation.Put(bytes, value, timeToLive)]));
        return result.Status == CommandStatus.Done;
    }

    /// <summary>Executes the operations of a command together, if its conditions hold. Its keys may be in any groups.</summary>
    public static async Task<CommandResult> ExecuteAsync(this IShardGrain shard, Command command)
    {
        CommandResult result = WriteBatch.DecodeResults(await SendAsync(shard.Write, WriteBatch.Encode([command])))[0];
        return result.Status == CommandStatus.Refused ? throw new ShardException(ShardStatus.Malformed, result.Message) : result;
    }

    /// <summary>
    /// Returns the records of all groups whose keys begin with a prefix, in the order of their keys. It reads page by page.
    /// </summary>
    public static async IAsyncEnumerable<ScannedRecord> ScanPrefixAsync(this IShardGrain shard, string prefix)
    {
        // No byte of UTF-8 is 255, so the last one can always be raised.
        byte[] first = Bytes(prefix);
        var page = new ScanPage(first, first.Length == 0 ? default : SystemKeys.After(first), Limit: 0, KeysOnly: false);
        do
        {
            ScanResult result = QueryBatch.DecodeScan(await SendAsync(shard.QueryAll, QueryBatch.EncodeScan(page)));
            foreach (ScannedRecord found in result.Records)
            {
                yield return found;
            }

            page = page with { From = result.Next };
        } while (!page.From.IsEmpty);
    }

    private static byte[] Bytes(string key) => Encoding.UTF8.GetBytes(key);

    private static async Task<ReadOnlyMemory<byte>> SendAsync(Func<ShardRequest, ValueTask<ShardReply>> call, byte[] batch)
    {
        ShardReply reply = await call(new ShardRequest { Payload = batch, TimeoutMs = TimeoutMs });
        return reply.Status == ShardStatus.Ok ? reply.Payload : throw new ShardException(reply.Status, reply.Message);
    }
}
