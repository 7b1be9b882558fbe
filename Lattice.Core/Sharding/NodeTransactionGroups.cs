using Lattice.Core.Catalog;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Grains.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Core.Sharding;

/// <summary>
/// The groups, for one transaction of this node. It has no session, so a command without a result ends the attempt with a
/// <see cref="TimeoutException"/>.
/// </summary>
internal sealed class NodeTransactionGroups(ClusterRecords records, IGroupWriter writer, TickSignal ticks, Random random)
    : ITransactionGroups
{
    // Other cleanups of the group wait meanwhile.
    private const int MaxPauses = 4;

    private int _pauses;

    public Func<int, uint> Map
    {
        get
        {
            SystemCatalog catalog = records.Catalog;
            return slot => catalog.GroupOf(slot)!.Value;
        }
    }

    public ulong NextRandom() => (ulong)random.NextInt64(1, long.MaxValue);

    public async Task<CommandResult> SendAsync(uint group, Command command) =>
        await writer.WriteAsync(group, WriteBatch.Encode([command])).ConfigureAwait(false) is { Kind: OutcomeKind.Done } outcome
            ? WriteBatch.DecodeResults(outcome.Result)[0]
            : throw new TimeoutException($"Group {group} did not answer.");

    public Task PauseAsync(RefusalReason reason) =>
        Interlocked.Increment(ref _pauses) <= MaxPauses ? ticks.NextAsync() : throw new TimeoutException($"Still rejected: {reason}.");

    public async Task FinishAsync(Task resolution)
    {
        try
        {
            await resolution.ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // A later cleanup finds the remaining intents.
        }
    }
}
