using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>Writes the records of transactions over groups and resolves their intents, for coordinators and for recovery.</summary>
internal sealed class TransactionRecords(ITransactionGroups groups)
{
    /// <summary>Time to live of a ticket. The keys of a coordinator that has died stay locked this long.</summary>
    public static readonly TimeSpan TimeToCommit = TimeSpan.FromSeconds(5);

    /// <summary>Creates a ticket: the record without which a transaction cannot commit.</summary>
    public Task<CommandResult> BeginAsync(UInt128 id)
    {
        byte[] key = SystemKeys.Transaction(id);
        return SendAsync(id, [Condition.IsAbsent(key)], Operation.Put(key, default, TimeToCommit));
    }

    /// <summary>Applies the intents of a committed transaction, and then deletes its record.</summary>
    public async Task CompleteAsync(TransactionStep commit)
    {
        // Without the record, a remaining intent would be discarded.
        if (Array.TrueForAll(await ResolveAsync(commit).ConfigureAwait(false), part => part.Status == CommandStatus.Done))
        {
            await SendAsync(commit.Id, [], Operation.Delete(SystemKeys.Transaction(commit.Id))).ConfigureAwait(false);
        }
    }

    /// <summary>Discards the intents of a transaction that can no longer commit.</summary>
    public Task AbortAsync(UInt128 id, IEnumerable<ReadOnlyMemory<byte>> keys) =>
        ResolveAsync(TransactionStep.Of(TransactionPhase.Abort, id, keys, 0));

    /// <summary>Completes or aborts a transaction in place of its coordinator, unless that can still commit it.</summary>
    /// <param name="id">The transaction.</param>
    /// <param name="locked">Keys that it is known to have locked.</param>
    public async Task RecoverAsync(UInt128 id, IEnumerable<ReadOnlyMemory<byte>> locked)
    {
        // One command reads both, so no decision lies between them.
        Operation getRecord = Operation.Get(SystemKeys.Transaction(id));
        Operation getTicket = Operation.Get(SystemKeys.Transaction(TransactionIds.TicketOf(id)));
        CommandResult read = await SendAsync(id, [], getRecord, getTicket).ConfigureAwait(false);
        if (read.Records is [null, null])
        {
            await AbortAsync(id, locked).ConfigureAwait(false);
        }
        else if (read.Records is [{ ExpiresAt: null } committed, _])
        {
            var reader = new FieldReader(committed.Value);
            await CompleteAsync(TransactionStep.Read(ref reader)).ConfigureAwait(false);
        }
    }

    /// <summary>Executes a command in the slot of a transaction's record. Waits for a backup's barrier, and follows a move.</summary>
    public async Task<CommandResult> SendAsync(UInt128 id, Condition[] conditions, params Operation[] operations)
    {
        var command = new Command(conditions, operations) { Step = TransactionStep.Execute };
        while (true)
        {
            CommandResult result = await groups.SendAsync(groups.Map(TransactionIds.SlotOf(id)), command).ConfigureAwait(false);
            if (!result.Reason.IsTransient())
            {
                return result;
            }

            await groups.PauseAsync(result.Reason).ConfigureAwait(false);
        }
    }

    /// <summary>Unlocks the keys of all groups at once, so that an unavailable group keeps no key of another one locked.</summary>
    private Task<CommandResult[]> ResolveAsync(TransactionStep step)
    {
        Func<int, uint> groupOf = groups.Map;
        return Task.WhenAll(
            step.Keys.GroupBy(key => groupOf(SlotHash.SlotOf(key.Key.Span)))
                .Select(keys => new TransactionParts(groups, new Command([], []) { Step = step with { Keys = [.. keys] } }).SendAllAsync())
        );
    }
}
