using Lattice.Client.Core.Gateways;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Client.Core.Commits;

/// <summary>
/// This client's current ticket in each group. A ticket is a record with a time to live, and its transactions can commit only while it
/// exists. The transactions of one second share it, so most of them need no write to begin. Thread-safe.
/// </summary>
internal sealed class Tickets(ClientRuntime runtime)
{
    // The last transaction of a ticket still has four fifths of its time to live.
    private static readonly TimeSpan TimeOfUse = TransactionRecords.TimeToCommit / 5;

    private readonly Dictionary<uint, Ticket> _ofGroups = [];

    /// <summary>Returns the id for a transaction that the group of a slot will decide; null if the attempt has to be repeated.</summary>
    /// <exception cref="LatticeException">The ticket could not be created.</exception>
    public async Task<UInt128?> NextIdAsync(ITransactionGroups groups, int slot)
    {
        (Ticket ticket, uint number) = Take(groups, slot);
        if (number == 1)
        {
            await CreateAsync(groups, ticket).ConfigureAwait(false);
        }
        else if (!ticket.Created.Task.IsCompleted)
        {
            await runtime.Shared(ticket.Created.Task).ConfigureAwait(false);
        }

        // Recovery discards the intents of a transaction without a ticket. So no intent may be written before the ticket is.
        return await ticket.Created.Task.ConfigureAwait(false) ? TransactionIds.Numbered(ticket.Id, number) : null;
    }

    /// <summary>Gives no more ids of a transaction's ticket.</summary>
    public void Forget(UInt128 transaction)
    {
        lock (_ofGroups)
        {
            foreach (
                uint group in _ofGroups.Where(known => known.Value.Id == TransactionIds.TicketOf(transaction)).Select(k => k.Key).ToList()
            )
            {
                _ofGroups.Remove(group);
            }
        }
    }

    private (Ticket Ticket, uint Number) Take(ITransactionGroups groups, int slot)
    {
        Func<int, uint> groupOf = groups.Map;
        uint group = groupOf(slot);
        lock (_ofGroups)
        {
            if (!_ofGroups.TryGetValue(group, out Ticket? ticket) || !IsUsable(ticket))
            {
                UInt128 id = TransactionIds.TicketOf(TransactionIds.Create(groups.NextRandom(), groups.NextRandom(), slot));
                _ofGroups[group] = ticket = new Ticket(id, runtime.NowMs);
            }

            return (ticket, ++ticket.Used);
        }

        bool IsUsable(Ticket ticket) =>
            runtime.NowMs - ticket.SentAtMs < TimeOfUse.TotalMilliseconds && groupOf(TransactionIds.SlotOf(ticket.Id)) == group;
    }

    /// <summary>A failure goes to this transaction only. The others that wait for the ticket repeat their attempts.</summary>
    private async Task CreateAsync(ITransactionGroups groups, Ticket ticket)
    {
        bool isCreated = false;
        try
        {
            CommandResult result = await new TransactionRecords(groups).BeginAsync(ticket.Id).ConfigureAwait(false);
            if (result.Status == CommandStatus.Refused)
            {
                throw new LatticeRequestException(result.Reason, result.Message);
            }

            isCreated = result.Status == CommandStatus.Done;
        }
        finally
        {
            if (!isCreated)
            {
                Forget(ticket.Id);
            }

            ticket.Created.SetResult(isCreated);
        }
    }

    private sealed class Ticket(UInt128 id, long sentAtMs)
    {
        public UInt128 Id => id;

        public long SentAtMs => sentAtMs;

        public TaskCompletionSource<bool> Created { get; } = new();

        /// <summary>Number of its transactions.</summary>
        public uint Used { get; set; }
    }
}
