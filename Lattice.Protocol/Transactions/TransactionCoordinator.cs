using Lattice.Grains.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>
/// Executes a transaction over slots: as one command if one group has all keys, else by two-phase commit
/// (<c>docs/internals/transactions.md</c>).
/// <list type="number">
/// <item>Create the transaction's record, with a time to live. Without the record, the transaction counts as aborted.</item>
/// <item>Each group checks its conditions, and locks its keys with intents.</item>
/// <item>Replace the record by a permanent one that lists the keys. This commits the transaction.</item>
/// <item>Each group applies its intents. Then delete the record.</item>
/// </list>
/// </summary>
internal sealed class TransactionCoordinator(ITransactionGroups groups)
{
    /// <summary>Time from step 1 to step 3. The keys of a coordinator that has died stay locked this long.</summary>
    private static readonly TimeSpan TimeToCommit = TimeSpan.FromSeconds(5);

    public async Task<CommandResult> ExecuteAsync(Command command)
    {
        command = command with { Step = command.Step ?? TransactionStep.Execute };
        int[] slots = [.. command.Keys.Select(key => SlotHash.SlotOf(key.Span))];
        while (true)
        {
            Func<int, uint> groupOf = groups.Map;
            uint group = groupOf(slots[0]);
            CommandResult? result = Array.TrueForAll(slots, slot => groupOf(slot) == group)
                ? await groups.SendAsync(group, command).ConfigureAwait(false)
                : await TryCommitAsync(command, slots[0]).ConfigureAwait(false);
            if (result?.Reason.IsTransient() == false)
            {
                return result;
            }

            await groups.PauseAsync(result?.Reason ?? RefusalReason.Busy).ConfigureAwait(false);
        }
    }

    /// <summary>Completes or aborts a transaction in place of its coordinator, unless that can still commit it.</summary>
    /// <param name="id">The transaction.</param>
    /// <param name="locked">Keys that it is known to have locked.</param>
    public async Task RecoverAsync(UInt128 id, IEnumerable<ReadOnlyMemory<byte>> locked)
    {
        CommandResult read = await SendAsync([], Operation.Get(SystemKeys.Transaction(id))).ConfigureAwait(false);
        if (read.Records is [null])
        {
            await ResolveAsync(StepOf(TransactionPhase.Abort, id, locked, 0)).ConfigureAwait(false);
        }
        else if (read.Records is [{ ExpiresAt: null } committed])
        {
            var reader = new FieldReader(committed.Value);
            await CompleteAsync(TransactionStep.Read(ref reader)).ConfigureAwait(false);
        }
    }

    private static TransactionStep StepOf(TransactionPhase phase, UInt128 id, IEnumerable<ReadOnlyMemory<byte>> keys, ulong revision) =>
        new(phase, id, [.. keys.Select(key => new KeyRevision(key, revision))]);

    private static byte[] Encode(TransactionStep step)
    {
        byte[] bytes = new byte[step.Size];
        var writer = new FieldWriter(bytes);
        step.WriteTo(ref writer);
        return bytes;
    }

    /// <summary>One attempt. Returns null if it had no effect and has to be repeated.</summary>
    private async Task<CommandResult?> TryCommitAsync(Command command, int slot)
    {
        var id = new UInt128(groups.NextRandom(), unchecked((groups.NextRandom() * SlotHash.Slots) + (ulong)slot));
        byte[] record = SystemKeys.Transaction(id);
        CommandResult begun = await SendAsync([Condition.IsAbsent(record)], Operation.Put(record, default, TimeToCommit))
            .ConfigureAwait(false);
        if (begun.Status != CommandStatus.Done)
        {
            return begun.Status == CommandStatus.Refused ? begun : null;
        }

        Condition[] isPending = [Condition.HasRevision(record, begun.Revision)];
        bool mayBeCommitted = false;
        try
        {
            CommandResult? result = await PrepareAsync(command, id).ConfigureAwait(false);
            bool writes = command.Step!.Keys.Count > 0 || command.Operations.Any(operation => operation.Kind != OperationKind.Get);
            if (result?.Status != CommandStatus.Done || !writes)
            {
                // The records show one moment only if no lock was lost meanwhile.
                CommandResult ended = await SendAsync(isPending, Operation.Delete(record)).ConfigureAwait(false);
                return ended.Status == CommandStatus.Done ? result : null;
            }

            // The keys are locked, so this is above every revision that any of them has had.
            ulong revision = result.Revision + 1;
            TransactionStep commit = StepOf(TransactionPhase.Commit, id, command.Keys, revision);
            mayBeCommitted = true;
            CommandResult decided = await SendAsync(isPending, Operation.Put(record, Encode(commit))).ConfigureAwait(false);
            if (decided.Status == CommandStatus.Refused)
            {
                return decided;
            }

            // Nodes have no sessions, so a duplicate of their command may find the record committed.
            mayBeCommitted = decided.Status == CommandStatus.Done || decided.Records[0] is { ExpiresAt: null };
            if (!mayBeCommitted)
            {
                return null;
            }

            await groups.FinishAsync(CompleteAsync(commit)).ConfigureAwait(false);
            return result with { Revision = revision };
        }
        finally
        {
            if (!mayBeCommitted)
            {
                await groups.FinishAsync(ResolveAsync(StepOf(TransactionPhase.Abort, id, command.Keys, 0))).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Locks the keys, and returns the transaction's result. Returns null if a condition failed only for a moment.</summary>
    private async Task<CommandResult?> PrepareAsync(Command command, UInt128 id)
    {
        Command prepare = command with { Step = new TransactionStep(TransactionPhase.Prepare, id, command.Step!.Keys) };
        CommandResult result = await TransactionParts.SendAsync(groups, prepare).ConfigureAwait(false);
        if (result.Status != CommandStatus.ConditionFailed)
        {
            return result;
        }

        var inspect = new Command(command.Conditions, []) { Step = new TransactionStep(TransactionPhase.Inspect, id, []) };
        result = await TransactionParts.SendAsync(groups, inspect).ConfigureAwait(false);
        return result.Status == CommandStatus.Refused || result.Held.Contains(false) ? result : null;
    }

    private async Task CompleteAsync(TransactionStep commit)
    {
        // Without the record, a remaining intent would be discarded.
        if (Array.TrueForAll(await ResolveAsync(commit).ConfigureAwait(false), part => part.Status == CommandStatus.Done))
        {
            await SendAsync([], Operation.Delete(SystemKeys.Transaction(commit.Id))).ConfigureAwait(false);
        }
    }

    /// <summary>Unlocks the keys of all groups at once, so that an unavailable group keeps no key of another one locked.</summary>
    private Task<CommandResult[]> ResolveAsync(TransactionStep step)
    {
        Func<int, uint> groupOf = groups.Map;
        return Task.WhenAll(
            step.Keys.GroupBy(key => groupOf(SlotHash.SlotOf(key.Key.Span)))
                .Select(keys => TransactionParts.SendAsync(groups, new Command([], []) { Step = step with { Keys = [.. keys] } }))
        );
    }

    private Task<CommandResult> SendAsync(Condition[] conditions, Operation operation) =>
        ExecuteAsync(new Command(conditions, [operation]));
}
