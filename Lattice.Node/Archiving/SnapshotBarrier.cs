using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Transactions;

namespace Lattice.Node.Archiving;

/// <summary>
/// Holds transactions over groups and moves of slots while snapshots are taken, with the same record as <c>lattice backup</c>
/// (<c>docs/internals/transactions.md</c>). It makes one attempt, and gives way to a backup.
/// </summary>
internal sealed class SnapshotBarrier(ShardRouter router)
{
    private const int TimeoutMs = 3000;

    /// <summary>Returns null unless the barrier stood in all groups while <paramref name="take"/> ran.</summary>
    public async Task<T?> RunAsync<T>(IReadOnlyList<uint> groups, ulong id, Func<Task<T?>> take)
        where T : class
    {
        // The snapshot of a single group is atomic.
        if (groups.Count == 1)
        {
            return await take();
        }

        var barrier = new BarrierRecords(groups, id, SendAsync);
        T? taken = await barrier.RaiseAsync(waitForOther: static () => Task.FromResult(false)) ? await take() : null;
        return await barrier.LowerAsync() ? taken : null;
    }

    private async Task<CommandResult?> SendAsync(uint group, Command command)
    {
        var request = new ShardRequest { Payload = WriteBatch.Encode([command]), TimeoutMs = TimeoutMs };
        ShardReply reply = await router.WriteOwnAsync(group, request);
        return reply.Status == ShardStatus.Ok ? WriteBatch.DecodeResults(reply.Payload)[0] : null;
    }
}
