using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Threading;
using Lattice.Protocol.Transactions;

namespace Lattice.Client.Core.Groups;

/// <summary>What may be wrong with the snapshots of a backup.</summary>
[Flags]
internal enum BackupDoubts
{
    None = 0,

    /// <summary>They may lack writes that were acknowledged before the backup began.</summary>
    Outdated = 1,

    /// <summary>They may contain a transaction over groups in part.</summary>
    PartialTransactions = 2,
}

/// <summary>
/// Keeps the records of transactions over groups from changing, and slots from moving, while a backup takes its snapshots. A transaction
/// that was committed before is then prepared or applied in every snapshot, and has its record until it is applied in all. No other one is
/// applied in any.
/// </summary>
internal sealed class TransactionBarrier(ShardMap map, ClusterWriter writer, GroupRouter router, LatticeClientOptions options)
{
    /// <summary>The position of a group that a backup declares as missing.</summary>
    public const ulong LeftOut = ulong.MaxValue;

    // A backup must also be possible while a group has no majority.
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Takes snapshots, and repeats that until they are without doubt or the time is over.</summary>
    /// <param name="take">Takes the snapshots in place of earlier ones, and returns their applied indexes. Called at least once.</param>
    /// <param name="timeout">Time after which no further attempt begins.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<BackupDoubts> RunAsync(
        Func<Task<IEnumerable<(uint Group, ulong Applied)>>> take,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        long deadline = options.Runtime.NowMs + (long)timeout.TotalMilliseconds;

        // The snapshot of a single group is atomic. It needs no write, so it also works on a full disk.
        bool hasSeveralGroups = false;
        while (true)
        {
            Topology known = await map.GetAsync(cancellation).ConfigureAwait(false);
            bool needsBarrier = hasSeveralGroups || known.Groups.Count > 1;
            BarrierRecords? barrier = needsBarrier ? new BarrierRecords(known.Groups, options.Runtime.NextId(), SendAsync) : null;
            var required = new Dictionary<uint, ulong>();
            (uint Group, ulong Applied)[]? taken = null;
            bool isHeld = barrier is not null && await RaiseAsync(barrier).ConfigureAwait(false);
            bool isCurrent = await TryAsync(known.Groups, group => ReadIndexAsync(known, group, required)).ConfigureAwait(false);
            try
            {
                if ((isCurrent && (isHeld || barrier is null)) || options.Runtime.NowMs >= deadline)
                {
                    taken = [.. (await take().ConfigureAwait(false)).Where(snapshot => snapshot.Group != 0)];
                    isCurrent = isCurrent && required.All(need => taken.Any(has => has.Group == need.Key && has.Applied >= need.Value));
                    hasSeveralGroups = taken.Count(snapshot => snapshot.Applied != LeftOut) > 1;
                }
            }
            finally
            {
                isHeld &= barrier is not null && await barrier.LowerAsync().ConfigureAwait(false);
            }

            BackupDoubts doubts =
                (isCurrent ? BackupDoubts.None : BackupDoubts.Outdated)
                | (!hasSeveralGroups || (isHeld && isCurrent) ? BackupDoubts.None : BackupDoubts.PartialTransactions);
            if (taken is not null && (doubts == BackupDoubts.None || options.Runtime.NowMs >= deadline))
            {
                return doubts;
            }

            map.Refresh();
            await Task.Delay(Pause, options.Runtime.Time, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<bool> TryAsync(IEnumerable<uint> groups, Func<uint, Task<bool>> step)
    {
        Task<bool[]> all = Task.WhenAll(groups.Select(step));
        try
        {
            return !(await all.WaitAsync(StepTimeout, options.Runtime.Time).ConfigureAwait(false)).Contains(false);
        }
        catch (Exception e) when (e is LatticeException or TimeoutException)
        {
            TaskWaits.Observe(all);
            return false;
        }
    }

    private Task<bool> RaiseAsync(BarrierRecords barrier)
    {
        long deadline = options.Runtime.NowMs + (long)StepTimeout.TotalMilliseconds;
        return barrier.RaiseAsync(WaitForOtherAsync);

        async Task<bool> WaitForOtherAsync()
        {
            await Task.Delay(Pause, options.Runtime.Time).ConfigureAwait(false);
            return options.Runtime.NowMs < deadline;
        }
    }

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

    private async Task<CommandResult?> SendAsync(uint group, Command command)
    {
        Task<CommandResult> write = writer.Writer(group).WriteAsync(command, CancellationToken.None);
        try
        {
            return await write.WaitAsync(StepTimeout, options.Runtime.Time).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LatticeException or TimeoutException)
        {
            TaskWaits.Observe(write);
            return null;
        }
    }
}
