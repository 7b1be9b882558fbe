using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>
/// Commits a transaction by locking the keys of all its groups. Nodes and clients use it to release leases.
/// <list type="number">
/// <item>Create the transaction's record, with a time to live. Without the record, the transaction counts as aborted.</item>
/// <item>Each group checks its conditions, and locks its keys with intents.</item>
/// <item>Replace the record by a permanent one that lists the keys. This commits the transaction.</item>
/// <item>Each group applies its intents. Then delete the record.</item>
/// </list>
/// </summary>
internal sealed class TwoPhaseCommit(ITransactionGroups groups, Command command)
{
    private readonly TransactionRecords _records = new(groups);

    /// <summary>One attempt. Returns null if it had no effect and has to be repeated.</summary>
    public async Task<CommandResult?> TryAsync()
    {
        UInt128 id = TransactionIds.Create(groups.NextRandom(), groups.NextRandom(), SlotHash.SlotOf(command.Keys.First().Span));
        CommandResult begun = await _records.BeginAsync(id).ConfigureAwait(false);
        if (begun.Status != CommandStatus.Done)
        {
            return begun.Status == CommandStatus.Refused ? begun : null;
        }

        byte[] record = SystemKeys.Transaction(id);
        Condition[] isPending = [Condition.HasRevision(record, begun.Revision)];
        bool mayBeCommitted = false;
        try
        {
            CommandResult? result = await PrepareAsync(id).ConfigureAwait(false);
            bool writes = command.Step!.Keys.Count > 0 || command.Operations.Any(operation => operation.Kind != OperationKind.Get);
            if (result?.Status != CommandStatus.Done || !writes)
            {
                // The records show one moment only if no lock was lost meanwhile.
                CommandResult ended = await _records.SendAsync(id, isPending, Operation.Delete(record)).ConfigureAwait(false);
                return ended.Status == CommandStatus.Done ? result : null;
            }

            // The keys are locked, so this is above every revision that any of them has had.
            ulong revision = result.Revision + 1;
            var commit = TransactionStep.Of(TransactionPhase.Commit, id, command.Keys, revision);
            mayBeCommitted = true;
            CommandResult decided = await _records.SendAsync(id, isPending, Operation.Put(record, commit.Encode())).ConfigureAwait(false);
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

            await groups.FinishAsync(_records.CompleteAsync(commit)).ConfigureAwait(false);
            return result with { Revision = revision };
        }
        finally
        {
            if (!mayBeCommitted)
            {
                await groups.FinishAsync(_records.AbortAsync(id, command.Keys)).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Locks the keys, and returns the transaction's result. Returns null if a condition failed only for a moment.</summary>
    private async Task<CommandResult?> PrepareAsync(UInt128 id)
    {
        Command prepare = command with { Step = new TransactionStep(TransactionPhase.Prepare, id, command.Step!.Keys) };
        CommandResult result = await new TransactionParts(groups, prepare).SendAllAsync().ConfigureAwait(false);
        if (result.Status != CommandStatus.ConditionFailed)
        {
            return result;
        }

        var inspect = new Command(command.Conditions, []) { Step = new TransactionStep(TransactionPhase.Inspect, id, []) };
        result = await new TransactionParts(groups, inspect).SendAllAsync().ConfigureAwait(false);
        return result.Status == CommandStatus.Refused || result.Held.Contains(false) ? result : null;
    }
}
