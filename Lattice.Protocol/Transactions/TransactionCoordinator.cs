using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>
/// Executes a transaction over slots: as one command if one group has all keys, else with a commit protocol
/// (<c>docs/internals/transactions.md</c>).
/// </summary>
internal static class TransactionCoordinator
{
    /// <summary>Uses the <see cref="TwoPhaseCommit"/>, which every cluster supports.</summary>
    public static Task<CommandResult> ExecuteAsync(ITransactionGroups groups, Command command) =>
        ExecuteAsync(groups, command, new TwoPhaseCommit(groups, command).TryAsync);

    /// <param name="groups">The groups.</param>
    /// <param name="command">The transaction, with a step.</param>
    /// <param name="tryCommit">
    /// One attempt over several groups. If it returns null or a transient rejection, it had no effect and is repeated.
    /// </param>
    public static async Task<CommandResult> ExecuteAsync(ITransactionGroups groups, Command command, Func<Task<CommandResult?>> tryCommit)
    {
        int[] slots = [.. command.Keys.Select(key => SlotHash.SlotOf(key.Span))];
        while (true)
        {
            Func<int, uint> groupOf = groups.Map;
            uint group = groupOf(slots[0]);
            CommandResult? result = Array.TrueForAll(slots, slot => groupOf(slot) == group)
                ? await groups.SendAsync(group, command).ConfigureAwait(false)
                : await tryCommit().ConfigureAwait(false);
            if (result?.Reason.IsTransient() == false)
            {
                return result;
            }

            await groups.PauseAsync(result?.Reason ?? RefusalReason.Busy).ConfigureAwait(false);
        }
    }
}
