using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Operations for records in key order.</summary>
/// <param name="Next">Key at which the next page begins; null if this is the last one.</param>
internal sealed record SlotPage(List<Operation> Operations, byte[]? Next);

/// <summary>Reads the slot table, and the records of slots that move. Used by the group's loop.</summary>
internal static class SlotReader
{
    /// <summary>Operations of a full page. A command has up to 255.</summary>
    public const int MaxOperations = 200;

    /// <summary>Bytes of a full page.</summary>
    public const int MaxBytes = 256 << 10;

    // The group waits while a page is read.
    private const int MaxScannedBytes = 1 << 20;

    /// <summary>Reads the slot table; null if the group has none.</summary>
    /// <exception cref="StateFormatException">A newer version wrote it.</exception>
    public static SlotTable? ReadTable(RecordStore records) =>
        records.ReadStored(default) is not { } row ? null
        : SlotTable.TryDecode(row.AsSpan(StateRecord.HeaderSize)) is { } table ? table
        : throw new StateFormatException(
            $"The slot table of group {records.Keys.Group} has a format that this binary does not know. Start this node with the version "
                + "that the other nodes run."
        );

    /// <summary>Returns operations that import the next page of moving records into another group.</summary>
    public static List<Operation> ReadRecords(StateMachine state, MoveJournal journal)
    {
        SlotPage page = Read(state, journal.Next!, (key, row) => journal.Copy(state.Records, key, row));
        journal.Next = page.Next;
        return page.Operations;
    }

    /// <summary>Returns operations that delete the records of slots that the group neither owns nor receives.</summary>
    public static SlotPage ReadLeftovers(StateMachine state, SlotTable table, byte[] from) => Read(state, from, (key, row) =>
        {
            int slot = SlotHash.SlotOf(key);
            if (SystemKeys.IsOfGroup(key) || table.Owned.Contains(slot) || table.Move?.Slots.Contains(slot) == true)
            {
                return null;
            }

            state.Records.Check(key, row);
            return Operation.Delete(key.ToArray());
        });

    /// <summary>Takes changed records from the journal, and returns operations that copy them again.</summary>
    public static List<Operation> ReadChanges(StateMachine state, MoveJournal journal)
    {
        var operations = new List<Operation>();
        long bytes = 0;
        while (operations.Count < MaxOperations && bytes <= MaxBytes && journal.TakeChange(state.Records) is { } operation)
        {
            operations.Add(operation);
            bytes += operation.Key.Length + operation.Value.Length;
        }

        return operations;
    }

    private delegate Operation? OperationFor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> row);

    private static SlotPage Read(StateMachine state, byte[] from, OperationFor operationFor)
    {
        var operations = new List<Operation>();
        long bytes = 0;
        long scanned = 0;
        using IStateCursor cursor = state.Records.PageCursor(from, default, keysOnly: false);
        while (cursor.Next())
        {
            ReadOnlySpan<byte> key = cursor.Key[StateKeys.PrefixSize..];
            if (cursor.HasGivenUp || operations.Count == MaxOperations || bytes > MaxBytes || scanned > MaxScannedBytes)
            {
                return new SlotPage(operations, key.ToArray());
            }

            scanned += StateLimits.CostOfScannedRecord + cursor.Value.Length;
            if (operationFor(key, cursor.Value) is { } operation)
            {
                operations.Add(operation);
                bytes += key.Length + cursor.Value.Length;
            }
        }

        return new SlotPage(operations, null);
    }
}
