using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>
/// The record in each group that holds transactions over groups and moves of slots while snapshots are taken, for a backup or for the
/// archive (<c>docs/internals/transactions.md</c>). An instance is raised and lowered once.
/// </summary>
/// <param name="groups">All data groups, in the same order for all callers.</param>
/// <param name="id">Tells this barrier from others.</param>
/// <param name="send">Executes a command in a group. Returns null if there is no result in time.</param>
internal sealed class BarrierRecords(IReadOnlyList<uint> groups, ulong id, Func<uint, Command, Task<CommandResult?>> send)
{
    // Ends the barrier of a process that has died.
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(8);

    private readonly byte[] _own = BitConverter.GetBytes(id);
    private bool _hasFirstGroup;

    /// <summary>Returns whether the barrier stands in all groups. The caller lowers it in any case.</summary>
    /// <param name="waitForOther">Called while another barrier stands. Returns false to give up.</param>
    public async Task<bool> RaiseAsync(Func<Task<bool>> waitForOther)
    {
        // The first group orders concurrent barriers, so that they cannot block each other.
        _hasFirstGroup = await RaiseAsync(groups[0], waitForOther).ConfigureAwait(false);
        return _hasFirstGroup && await AllAsync(groups.Skip(1), group => RaiseAsync(group, waitForOther)).ConfigureAwait(false);
    }

    /// <summary>Returns false if the barrier may have expired in a group meanwhile.</summary>
    public Task<bool> LowerAsync() => AllAsync(_hasFirstGroup ? groups : groups.Take(1), LowerAsync);

    private static bool HasSucceeded(CommandResult? result) => result?.Status == CommandStatus.Done;

    private static async Task<bool> AllAsync(IEnumerable<uint> groups, Func<uint, Task<bool>> step) =>
        !(await Task.WhenAll(groups.Select(step)).ConfigureAwait(false)).Contains(false);

    private async Task<bool> RaiseAsync(uint group, Func<Task<bool>> waitForOther)
    {
        var put = Operation.Put(SystemKeys.Barrier, _own, TimeToLive);
        while (true)
        {
            CommandResult? result = await SendAsync(group, Condition.IsAbsent(SystemKeys.Barrier), put).ConfigureAwait(false);

            // Version 0.3.0 let any client store a barrier that never expires.
            if (result is { Status: CommandStatus.ConditionFailed, Records: [{ ExpiresAt: null } stuck] })
            {
                result = await SendAsync(group, Condition.HasRevision(SystemKeys.Barrier, stuck.Revision), put).ConfigureAwait(false);
            }

            if (HasSucceeded(result))
            {
                return true;
            }

            if (result is null || !await waitForOther().ConfigureAwait(false))
            {
                return false;
            }
        }
    }

    private async Task<bool> LowerAsync(uint group)
    {
        var isOwn = Condition.HasValue(SystemKeys.Barrier, _own);
        return HasSucceeded(await SendAsync(group, isOwn, Operation.Delete(SystemKeys.Barrier)).ConfigureAwait(false));
    }

    private Task<CommandResult?> SendAsync(uint group, Condition condition, Operation operation) =>
        send(group, new Command([condition], [operation]) { Step = TransactionStep.Execute });
}
