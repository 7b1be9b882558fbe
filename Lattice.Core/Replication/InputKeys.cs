using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replication;

/// <param name="Key">Key of a record.</param>
/// <param name="IsRead">Whether the input needs its value. Otherwise the head is enough.</param>
internal readonly record struct InputKey(ReadOnlyMemory<byte> Key, bool IsRead);

/// <summary>Finds the keys of the records that an input will read. Malformed parts are left out; the execution rejects them.</summary>
internal static class InputKeys
{
    /// <summary>The rest of a longer input reads its records itself.</summary>
    public const int MaxKeys = 4096;

    public static List<InputKey> Of(ReplicaInput input)
    {
        var keys = new List<InputKey>();
        switch (input.Kind)
        {
            case ReplicaInputKind.Write:
                AddOfWrites(keys, input.Payload);
                break;
            case ReplicaInputKind.Message:
                AddOfEntries(keys, input.Message!.Entries);
                break;
            default:
                AddOfGets(keys, input.Payload);
                break;
        }

        return keys;
    }

    private static void AddOfEntries(List<InputKey> keys, IReadOnlyList<Entry> entries)
    {
        // The check of the time also leaves out entries of a feature level that this binary does not know.
        foreach (Entry entry in entries.Where(e => e.Kind == EntryKind.Command && EntryPayload.TryReadTime(e.Data.Span, out _)))
        {
            foreach (ReadOnlyMemory<byte> batch in EntryPayload.TryDecode(entry.Data, out EntryPayload? payload) ? payload.Batches : [])
            {
                AddOfWrites(keys, batch);
            }
        }
    }

    private static void AddOfWrites(List<InputKey> keys, ReadOnlyMemory<byte> batch)
    {
        var command = new ParsedCommand();
        bool isValid = WriteBatchReader.TryReadHeader(batch.Span, out WriteBatchReader reader);
        for (int i = 0; isValid && i < reader.Count && keys.Count < MaxKeys && reader.TryRead(command); i++)
        {
            foreach (ref readonly ParsedCondition condition in command.Conditions)
            {
                keys.Add(new InputKey(batch[condition.Key], IsRead: condition.Kind == ConditionKind.ValueEquals));
            }

            foreach (ref readonly ParsedOperation operation in command.Operations)
            {
                bool isRead = operation.Kind is not (OperationKind.Put or OperationKind.Delete or Operation.Import);
                keys.Add(new InputKey(batch[operation.Key], isRead));
            }

            foreach ((Range key, _) in command.StepKeys)
            {
                keys.Add(new InputKey(batch[key], IsRead: false));
            }
        }
    }

    private static void AddOfGets(List<InputKey> keys, ReadOnlyMemory<byte> batch)
    {
        var reader = new WireReader(batch.Span);
        uint count = reader.U8() == QueryBatch.Version ? Math.Min(reader.U32(), MaxKeys) : 0;
        while (keys.Count < count && (QueryKind)reader.U8() == QueryKind.Get && reader.Bytes16() is var key && !reader.Failed)
        {
            keys.Add(new InputKey(batch[key], IsRead: true));
        }
    }
}
