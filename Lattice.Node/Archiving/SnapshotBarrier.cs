using Lattice.Grains.Requests;
using Lattice.Node.Routing;

namespace Lattice.Node.Archiving;

/// <summary>
/// Holds transactions over groups and moves of slots while snapshots are taken, with the same record as <c>lattice backup</c>
/// (<c>docs/internals/transactions.md</c>). It makes one attempt, and gives way to a backup.
/// </summary>
internal sealed class SnapshotBarrier(ShardRouter router)
{
    private const int TimeoutMs = 3000;

    // Ends the barrier of a node that has died.
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(8);

    /// <summary>Returns null unless the barrier stood in all groups while <paramref name="take"/> ran.</summary>
    public async Task<T?> RunAsync<T>(IReadOnlyList<uint> groups, ulong id, Func<Task<T?>> take)
        where T : class
    {
        // The snapshot of a single group is atomic.
        if (groups.Count == 1)
        {
            return await take();
        }

        byte[] own = BitConverter.GetBytes(id);
        var raise = new Command([Condition.IsAbsent(SystemKeys.Barrier)], [Operation.Put(SystemKeys.Barrier, own, TimeToLive)]);
        var lower = new Command([Condition.HasValue(SystemKeys.Barrier, own)], [Operation.Delete(SystemKeys.Barrier)]);

        // The first group orders concurrent barriers.
        bool isFirst = await SendAsync(groups.Take(1), raise);
        T? taken = isFirst && await SendAsync(groups.Skip(1), raise) ? await take() : null;
        return await SendAsync(groups.Take(isFirst ? groups.Count : 1), lower) ? taken : null;
    }

    private async Task<bool> SendAsync(IEnumerable<uint> groups, Command command)
    {
        var request = new ShardRequest
        {
            Payload = WriteBatch.Encode([command with { Step = TransactionStep.Execute }]),
            TimeoutMs = TimeoutMs,
        };
        ShardReply[] replies = await Task.WhenAll(groups.Select(group => router.WriteOwnAsync(group, request).AsTask()));

        // Below the feature level, there are no transactions over groups.
        return Array.TrueForAll(replies, static reply =>
            reply.Status == ShardStatus.Ok
            && WriteBatch.DecodeResults(reply.Payload)[0] is { Status: CommandStatus.Done } or { Reason: RefusalReason.FeatureLevel }
        );
    }
}
