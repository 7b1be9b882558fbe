using Lattice.Grains.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>The groups of a cluster, as the coordinator of one transaction uses them. Clients and nodes implement it.</summary>
internal interface ITransactionGroups
{
    /// <summary>The current shard map, from slots to groups. The returned function never changes its answers.</summary>
    Func<int, uint> Map { get; }

    ulong NextRandom();

    /// <summary>Sends a command to a group. Throws if there is no result.</summary>
    Task<CommandResult> SendAsync(uint group, Command command);

    /// <summary>Waits before the next attempt, and updates the shard map if slots have moved. Throws if no time is left.</summary>
    Task PauseAsync(RefusalReason reason);

    /// <summary>
    /// Takes over the resolution of a transaction's intents, and may return before that has ended. Ignores failures of
    /// <see cref="SendAsync"/> and <see cref="PauseAsync"/>, since the leaders of the groups resolve the remaining intents.
    /// </summary>
    Task FinishAsync(Task resolution);
}
