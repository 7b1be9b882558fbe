using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Client.Groups;

/// <summary>
/// Keeps the records of transactions over groups from changing while a backup takes its snapshots. A transaction that was committed before
/// is then prepared or applied in every snapshot, and has its record until it is applied in all. No other one is applied in any.
/// </summary>
internal sealed class TransactionBarrier(ShardMap map, ClusterWriter writer, GroupRouter router, LatticeClientOptions options)
{
    // Ends the barrier of a process that has died.
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(8);

    // A backup must also be possible while a group has no majority.
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(3);

    private readonly byte[] _id = BitConverter.GetBytes(options.Runtime.NextId());

    /// <summary>Takes snapshots. Returns false if they may contain a transaction in part.</summary>
    /// <param name="take">Takes the snapshots, and returns their applied indexes. Called once, even if the barrier fails.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<bool> RunAsync(Func<Task<IEnumerable<(uint Group, ulong Applied)>>> take, CancellationToken cancellation)
    {
        Topology known = await map.GetAsync(cancellation).ConfigureAwait(false);
        if (known.Groups.Count == 1 || known.SlotsOf(known.Groups[0]) is null)
        {
            await take().ConfigureAwait(false);
            return true;
        }

        // The first group orders concurrent backups.
        var required = new Dictionary<uint, ulong>();
        bool isWhole =
            await TryAsync(known.Groups.Take(1), group => RaiseAsync(known, group)).ConfigureAwait(false)
            && await TryAsync(known.Groups.Skip(1), group => RaiseAsync(known, group)).ConfigureAwait(false)
            && await TryAsync(known.Groups, group => ReadIndexAsync(known, group, required)).ConfigureAwait(false);
        try
        {
            IEnumerable<(uint Group, ulong Applied)> taken = await take().ConfigureAwait(false);
            isWhole =
                isWhole
                && taken.All(snapshot => snapshot.Applied >= required.GetValueOrDefault(snapshot.Group))
                && await TryAsync(known.Groups, group => ReadIndexAsync(known, group, [])).ConfigureAwait(false);
        }
        finally
        {
            isWhole &= await TryAsync(known.Groups, LowerAsync).ConfigureAwait(false);
        }

        return isWhole;
    }

    // Below the feature level, there are no transactions over groups.
    private static bool HasSucceeded(CommandResult result) =>
        result.Status == CommandStatus.Done || result.Reason is RefusalReason.FeatureLevel or RefusalReason.Malformed;

    private async Task<bool> TryAsync(IEnumerable<uint> groups, Func<uint, Task<bool>> step)
    {
        Task<bool[]> all = Task.WhenAll(groups.Select(step));
        try
        {
            return !(await all.WaitAsync(StepTimeout, options.Runtime.Time).ConfigureAwait(false)).Contains(false);
        }
        catch (Exception e) when (e is LatticeException or TimeoutException)
        {
            DetachedTask.Observe(all);
            return false;
        }
    }

    private async Task<bool> RaiseAsync(Topology known, uint group)
    {
        var raise = Operation.Put(SystemKeys.Barrier, _id, TimeToLive);
        for (long began = options.Runtime.NowMs; options.Runtime.NowMs - began < StepTimeout.TotalMilliseconds; )
        {
            if (HasSucceeded(await SendAsync(group, Condition.IsAbsent(SystemKeys.Barrier), raise).ConfigureAwait(false)))
            {
                return true;
            }

            await map.PauseAsync(RefusalReason.Busy, known, began, CancellationToken.None).ConfigureAwait(false);
        }

        return false;
    }

    /// <summary>Returns false if the barrier has expired meanwhile.</summary>
    private async Task<bool> LowerAsync(uint group) =>
        HasSucceeded(
            await SendAsync(group, Condition.HasValue(SystemKeys.Barrier, _id), Operation.Delete(SystemKeys.Barrier)).ConfigureAwait(false)
        );

    /// <summary>Returns false if slots have moved, perhaps to a group without the barrier.</summary>
    private async Task<bool> ReadIndexAsync(Topology known, uint group, Dictionary<uint, ulong> indexes)
    {
        byte[] query = QueryBatch.EncodeScan(new ScanPage(SystemKeys.End, SystemKeys.End, 0, KeysOnly: true), known.SlotsOf(group));
        ReadOnlyMemory<byte> answer = await router
            .CallAsync(group, query, ReadConsistency.Linearizable, StepTimeout, CancellationToken.None)
            .ConfigureAwait(false);
        lock (indexes)
        {
            indexes[group] = QueryBatch.AppliedIndexOf(answer);
        }

        return QueryBatchParts.RefusalOf(answer) == RefusalReason.None;
    }

    private Task<CommandResult> SendAsync(uint group, Condition condition, Operation operation) =>
        writer
            .Writer(group, isExtended: true)
            .WriteAsync(new Command([condition], [operation]) { Step = TransactionStep.Execute }, CancellationToken.None);
}
