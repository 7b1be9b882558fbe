using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Client.Core.Commits;

/// <summary>
/// Commits a transaction over groups in two rounds, without locking the keys of its last group (<c>docs/internals/transactions.md</c>).
/// <list type="number">
/// <item>The other groups check their conditions, and lock their keys with intents.</item>
/// <item>The last group executes its part and writes the transaction's record, as one command. This commits the transaction.</item>
/// </list>
/// The caller then has its answer. Afterwards the other groups apply their intents, and the record is deleted.
/// </summary>
/// <param name="groups">The groups.</param>
/// <param name="tickets">The client's tickets.</param>
/// <param name="command">The transaction. Its step has no keys.</param>
/// <param name="lastSlot">A slot of the command. Its group is the last one.</param>
internal sealed class LastGroupCommit(ITransactionGroups groups, Tickets tickets, Command command, int lastSlot)
{
    private readonly TransactionRecords _records = new(groups);
    private readonly bool _writes = command.Operations.Any(operation => operation.Kind != OperationKind.Get);
    private int _attempts;

    // Reads the keys of the last group, if one of them was locked in the former attempt.
    private Command? _probe;

    /// <summary>What the coordinator knows about the decision of an attempt.</summary>
    private enum Decision
    {
        NotCommitted,
        Unknown,
        Committed,
    }

    /// <summary>One attempt. If it returns null or a transient rejection, it had no effect and has to be repeated.</summary>
    public async Task<CommandResult?> TryAsync()
    {
        Attempt? attempt = null;
        try
        {
            // The owner of that lock may wait for this transaction's other keys. Locking them again and again would keep it waiting.
            if (_probe is not null && await SendProbeAsync(_probe).ConfigureAwait(false) is { Reason: RefusalReason.Busy } locked)
            {
                return locked;
            }

            if (await tickets.NextIdAsync(groups, lastSlot).ConfigureAwait(false) is not { } id)
            {
                return null;
            }

            attempt = new Attempt(id, command, groups.Map, lastSlot, isFirst: ++_attempts == 1);
            return await RunAsync(attempt).ConfigureAwait(false);
        }
        catch (LatticeTimeoutException e) when (attempt?.Decision != Decision.Unknown)
        {
            // A late step only locks keys for a while.
            throw new LatticeUnavailableException(
                "A group did not answer a step of the transaction in time. Nothing was done. Check 'lattice status'.",
                e
            );
        }
        finally
        {
            if (attempt is not null)
            {
                await groups.FinishAsync(UnlockAsync(attempt)).ConfigureAwait(false);
            }
        }
    }

    private static bool MeansNothingWasDone(Exception failure) =>
        failure
            is LatticeUnavailableException
                or LatticeOverloadedException
                or LatticeDiskFullException
                or LatticeAccessException
                or LatticeQuotaException
                or LatticeRequestException;

    private static Command ProbeOf(Command part) =>
        new(part.Conditions, [.. part.Operations.Where(o => !SystemKeys.IsSystem(o.Key.Span)).Select(o => Operation.Get(o.Key))])
        {
            Step = TransactionStep.Execute,
        };

    private Task<CommandResult> SendProbeAsync(Command probe) => groups.SendAsync(groups.Map(lastSlot), probe);

    private async Task<CommandResult?> RunAsync(Attempt attempt)
    {
        var parts = new TransactionParts(groups, command with { Step = new TransactionStep(TransactionPhase.Prepare, attempt.Id, []) });
        if (await attempt.SendAsync(parts, attempt.PreparedSlots).ConfigureAwait(false) is { } failure)
        {
            return failure.Status == CommandStatus.ConditionFailed ? await InspectAsync(attempt).ConfigureAwait(false) : failure;
        }

        CommandResult result = await DecideAsync(attempt, DecisionOf(attempt, parts)).ConfigureAwait(false);
        _probe = result.Reason == RefusalReason.Busy ? ProbeOf(parts.PartOf(attempt.LastSlots)) : null;
        switch (result)
        {
            case { Status: CommandStatus.Done }:
                parts.Add(attempt.LastSlots, result);
                return parts.Joined;
            case { Status: CommandStatus.ConditionFailed, Held: [] }:
                // The ticket has expired, so recovery may have unlocked the other keys.
                tickets.Forget(attempt.Id);
                return null;
            case { Status: CommandStatus.ConditionFailed } when result.Held.Count < command.Conditions.Count:
                return await InspectAsync(attempt).ConfigureAwait(false);
            default:
                return result;
        }
    }

    private Command DecisionOf(Attempt attempt, TransactionParts prepared)
    {
        Command last = prepared.PartOf(attempt.LastSlots);

        // The prepared keys are locked, so this is above every revision that any of them has had.
        ulong lowestRevision = prepared.Revision + 1;
        var step = TransactionStep.Of(TransactionPhase.Decide, attempt.Id, _writes ? attempt.PreparedKeys : [], lowestRevision);

        // After a rejection, the group's writer tells by the records of a result whether a delayed attempt was executed.
        IReadOnlyList<Operation> operations =
            last.Operations.Count > 0 ? last.Operations : [Operation.Get(SystemKeys.Transaction(attempt.Id))];
        return new Command(last.Conditions, operations) { Step = step };
    }

    private async Task<CommandResult> DecideAsync(Attempt attempt, Command decision)
    {
        while (true)
        {
            CommandResult result = await SendDecisionAsync(attempt, decision).ConfigureAwait(false);
            if (result.Reason != RefusalReason.Busy || !attempt.MayWaitInLastGroup)
            {
                return result;
            }

            await groups.PauseAsync(result.Reason).ConfigureAwait(false);
        }
    }

    private async Task<CommandResult> SendDecisionAsync(Attempt attempt, Command decision)
    {
        if (!_writes)
        {
            return await groups.SendAsync(attempt.LastGroup, decision).ConfigureAwait(false);
        }

        attempt.Decision = Decision.Unknown;
        try
        {
            CommandResult result = await groups.SendAsync(attempt.LastGroup, decision).ConfigureAwait(false);
            attempt.Revision = result.Revision;
            attempt.Decision = result.Status == CommandStatus.Done ? Decision.Committed : Decision.NotCommitted;
            return result;
        }
        catch (Exception e) when (MeansNothingWasDone(e))
        {
            attempt.Decision = Decision.NotCommitted;
            throw;
        }
    }

    /// <summary>
    /// Reads the records of all conditions at one moment, after one of them has failed. The other groups lock theirs, and then the last
    /// group reads its own. Returns null if the conditions hold again, or if the locks may have been lost.
    /// </summary>
    private async Task<CommandResult?> InspectAsync(Attempt attempt)
    {
        var inspect = new Command(command.Conditions, []) { Step = new TransactionStep(TransactionPhase.Inspect, attempt.Id, []) };
        var parts = new TransactionParts(groups, inspect);
        IEnumerable<int> locked = TransactionParts.SlotsOf(inspect.Keys).Where(attempt.PreparedSlots.Contains);
        if (await attempt.SendAsync(parts, locked).ConfigureAwait(false) is { } failure)
        {
            return failure;
        }

        // While the ticket exists, no lock is lost. The condition on it then fails, so the group reports all conditions.
        Condition hasExpired = Condition.IsAbsent(SystemKeys.Transaction(TransactionIds.TicketOf(attempt.Id)));
        var read = new Command([.. parts.PartOf(attempt.LastSlots).Conditions, hasExpired], []) { Step = TransactionStep.Execute };
        CommandResult result = await groups.SendAsync(attempt.LastGroup, read).ConfigureAwait(false);
        if (result.Status == CommandStatus.Refused)
        {
            return result;
        }

        if (result.Held is not [.., false])
        {
            tickets.Forget(attempt.Id);
            return null;
        }

        parts.Add(attempt.LastSlots, result);
        return parts.Joined.Held.Contains(false) ? parts.Joined : null;
    }

    private async Task UnlockAsync(Attempt attempt)
    {
        switch (attempt.Decision)
        {
            case Decision.Committed when attempt.PreparedKeys.Count > 0:
                var commit = TransactionStep.Of(TransactionPhase.Commit, attempt.Id, attempt.PreparedKeys, attempt.Revision);
                await _records.CompleteAsync(commit).ConfigureAwait(false);
                break;
            case Decision.NotCommitted:
                await _records.AbortAsync(attempt.Id, attempt.PreparedKeys).ConfigureAwait(false);
                break;
            case Decision.Unknown:
                // Without the ticket, a late decision fails. Only then does a missing record mean an abort.
                tickets.Forget(attempt.Id);
                Operation revoke = Operation.Delete(SystemKeys.Transaction(TransactionIds.TicketOf(attempt.Id)));
                await _records.SendAsync(attempt.Id, [], revoke).ConfigureAwait(false);
                await _records.RecoverAsync(attempt.Id, attempt.PreparedKeys).ConfigureAwait(false);
                break;
        }
    }

    /// <summary>
    /// One attempt, with its keys divided by the shard map of its start. To prevent deadlocks, it waits for a locked key only while all
    /// its own locks are in lower groups. Otherwise it ends, and the next attempt locks the groups in order.
    /// </summary>
    private sealed class Attempt
    {
        private readonly bool _locksInOrder;

        public Attempt(UInt128 id, Command command, Func<int, uint> groupOf, int lastSlot, bool isFirst)
        {
            (Id, LastGroup) = (id, groupOf(lastSlot));
            foreach (ReadOnlyMemory<byte> key in command.Keys.Distinct(KeyComparer.Instance))
            {
                int slot = SlotHash.SlotOf(key.Span);
                if (groupOf(slot) == LastGroup)
                {
                    LastSlots.Add(slot);
                }
                else
                {
                    PreparedSlots.Add(slot);
                    PreparedKeys.Add(key.ToArray());
                }
            }

            uint[] preparedGroups = [.. PreparedSlots.Select(groupOf).Distinct()];
            _locksInOrder = !isFirst || preparedGroups.Length == 1;
            MayWaitInLastGroup = Array.TrueForAll(preparedGroups, group => group < LastGroup);
        }

        public UInt128 Id { get; }

        public uint LastGroup { get; }

        public HashSet<int> LastSlots { get; } = [];

        public HashSet<int> PreparedSlots { get; } = [];

        /// <summary>Copies, because they are still needed after the caller has its answer.</summary>
        public List<ReadOnlyMemory<byte>> PreparedKeys { get; } = [];

        public bool MayWaitInLastGroup { get; }

        public Decision Decision { get; set; }

        /// <summary>The revision of all written records, once the attempt is committed.</summary>
        public ulong Revision { get; set; }

        public Task<CommandResult?> SendAsync(TransactionParts parts, IEnumerable<int> slots) =>
            _locksInOrder ? parts.SendInOrderAsync(slots) : parts.SendAtOnceAsync(slots);
    }
}
