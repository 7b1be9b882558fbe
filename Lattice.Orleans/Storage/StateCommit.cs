using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>Executes the write of a state together with its index entries, its reminders, and the events that have no relay.</summary>
internal static class StateCommit
{
    private static readonly TimeSpan MaxConflictTime = TimeSpan.FromSeconds(15);

    /// <summary>Repeats the command until it is done, or the condition of the state fails. That is the first one of the result.</summary>
    /// <exception cref="UniqueIndexException">Another state has one of the values.</exception>
    public static async Task<CommandResult> ExecuteAsync(
        ILatticeClient lattice,
        Command state,
        IReadOnlyList<EntryChange> entries,
        IReadOnlyList<OutboxItem> items,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        IGrouping<StreamQueueWriter, ReadOnlyMemory<byte>>[] queues =
        [
            .. items.OfType<OutboxEvent>().Where(e => e.Relay is null).GroupBy(e => e.Writer, e => e.Value),
        ];
        long began = time.GetTimestamp();
        while (true)
        {
            List<Condition> conditions = [.. state.Conditions, .. entries.SelectMany(entry => entry.Conditions)];
            List<Operation> operations =
            [
                .. state.Operations,
                .. entries.Select(entry => entry.Operation).OfType<Operation>(),
                .. items.OfType<OutboxReminder>().Select(reminder => reminder.Put),
            ];

            // The writer of the first queue combines the command with those of other grains.
            foreach (IGrouping<StreamQueueWriter, ReadOnlyMemory<byte>> other in queues.Skip(1))
            {
                Command append = await other.Key.PrepareAsync(lattice, [.. other], cancellation).ConfigureAwait(false);
                conditions.AddRange(append.Conditions);
                operations.AddRange(append.Operations);
            }

            var whole = new Command(conditions, operations);
            CommandResult result = await (
                queues is [var first, ..]
                    ? first.Key.AppendAsync([.. first], whole).WaitAsync(cancellation)
                    : lattice.ExecuteAsync(whole, cancellation)
            ).ConfigureAwait(false);
            if (result.Status == CommandStatus.Done || !result.Held[0])
            {
                return result;
            }

            if (time.GetElapsedTime(began) > MaxConflictTime)
            {
                throw new LatticeOverloadedException(
                    "Other writes keep changing the index entries or stream queues of this one. Nothing was written. Try again."
                );
            }

            int at = state.Conditions.Count;
            foreach (EntryChange entry in entries)
            {
                var own = new Range(at, at += entry.Conditions.Length);
                if (result.Held.Take(own).Contains(false))
                {
                    await entry.AdaptAsync(result.Records[own.Start], cancellation).ConfigureAwait(false);
                }
            }
        }
    }
}
