using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>Selects records by their keys and values.</summary>
public delegate bool RecordFilter(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

/// <summary>Finds the requests of a client's batch that concern certain records. Each method returns their numbers.</summary>
public static class RecordSearch
{
    /// <summary>Finds the commands that only replace one such record, if it has not changed.</summary>
    public static List<int> FindReplacing(ReadOnlySpan<byte> writes, RecordFilter filter) =>
        CommandSearch.Find(writes, (command, batch) =>
            command.Conditions is [{ Kind: ConditionKind.RevisionEquals } unchanged]
            && command.Operations is [{ Kind: OperationKind.Put } put]
            && batch[unchanged.Key].SequenceEqual(batch[put.Key])
            && filter(batch[put.Key], batch[put.Value])
        );

    /// <summary>Finds the commands that put and increment no other records.</summary>
    public static List<int> FindGrowingOnly(ReadOnlySpan<byte> writes, RecordFilter filter) =>
        CommandSearch.Find(writes, (command, batch) => GrowsOnly(command, batch, filter));

    /// <summary>Finds the gets of such keys.</summary>
    public static List<int> FindGets(ReadOnlySpan<byte> batch, Func<ReadOnlySpan<byte>, bool> isWanted)
    {
        var found = new List<int>();
        var reader = new WireReader(batch);
        uint count = reader.U8() == QueryBatch.Version ? reader.U32() : 0;
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            switch ((QueryKind)reader.U8())
            {
                case QueryKind.Get:
                    if (isWanted(batch[reader.Bytes16()]))
                    {
                        found.Add(i);
                    }

                    break;
                case QueryKind.Scan:
                    reader.Bytes16();
                    reader.Bytes16();
                    reader.Raw(sizeof(uint) + sizeof(uint) + sizeof(bool));
                    break;
                case QueryKind.CheckSlots:
                    reader.U64();
                    break;
                default:
                    return [];
            }
        }

        return found;
    }

    private static bool GrowsOnly(ParsedCommand command, ReadOnlySpan<byte> batch, RecordFilter filter)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            bool mayGrow = operation.Kind is OperationKind.Put or OperationKind.Increment;
            if (mayGrow && !filter(batch[operation.Key], batch[operation.Value]))
            {
                return false;
            }
        }

        return true;
    }
}
