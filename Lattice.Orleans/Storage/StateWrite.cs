using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Indexes;
using Lattice.Orleans.States;
using Lattice.Orleans.Streams;

namespace Lattice.Orleans.Storage;

/// <summary>One write of a grain's state. It has a further attempt if an earlier write of the same activation was applied late.</summary>
internal sealed class StateWrite
{
    public required StateId Id { get; init; }

    /// <summary>The grain's state object.</summary>
    public required object Owner { get; init; }

    /// <summary>The operations on the state's records.</summary>
    public required IReadOnlyList<Operation> Records { get; init; }

    public required TimeSpan? TimeToLive { get; init; }

    public required OutboxItem[] Items { get; init; }

    /// <summary>The items that no earlier write has stored.</summary>
    public required OutboxItem[] UnstoredItems { get; set; }

    /// <summary>The state's entry in each index of its type; null: none.</summary>
    public (StateIndex Index, byte[]? Entry)[] Entries { get; set; } = [];

    /// <summary>The record that the attempt requires.</summary>
    public required StateETag Expected { get; set; }

    /// <summary>The events that the attempt saves beside the state.</summary>
    public (OutboxRelay Relay, SavedEvent[] Events)[] SavedEvents { get; set; } = [];

    /// <summary>The changes of the indexes in the attempt.</summary>
    public EntryChange[] EntryChanges { get; set; } = [];

    /// <summary>The put or delete of the record that has the ETag.</summary>
    public Operation First => Records[0];

    /// <summary>Returns the command for the records in the state's slot.</summary>
    public Command ToCommand(StateParts parts)
    {
        Condition unchanged = Expected.Matches(First.Key);
        if (Expected.Parts < Records.Count && SavedEvents is [])
        {
            return new Command([unchanged], Records);
        }

        List<Operation> operations = [.. Records];
        for (int formerPart = Records.Count; formerPart <= Expected.Parts; formerPart++)
        {
            operations.Add(Operation.Delete(parts.KeyOf(First.Key.ToArray(), formerPart)));
        }

        operations.AddRange(SavedEvents.SelectMany(queue => queue.Events).Select(saved => Operation.Put(saved.Key, saved.Value)));
        return new Command([unchanged], operations);
    }
}
