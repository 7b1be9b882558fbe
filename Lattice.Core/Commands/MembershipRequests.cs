using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Applications;

namespace Lattice.Core.Commands;

/// <summary>
/// Recognizes the requests with which the silos of an Orleans application keep their membership. They read and replace one record,
/// <c>SERVICE/members/CLUSTER</c>. Other silos would declare a silo dead whose quota rejects them.
/// </summary>
public static class MembershipRequests
{
    /// <summary>Returns the numbers of the commands that replace a membership table.</summary>
    public static List<int> InWrites(ReadOnlySpan<byte> batch) => CommandSearch.Find(batch, ReplacesTable);

    /// <summary>Returns the numbers of the queries that get a membership table.</summary>
    public static List<int> InQueries(ReadOnlySpan<byte> batch)
    {
        var found = new List<int>();
        var reader = new WireReader(batch);
        uint count = reader.U8() == QueryBatch.Version ? reader.U32() : 0;
        for (int i = 0; i < count && !reader.Failed; i++)
        {
            switch ((QueryKind)reader.U8())
            {
                case QueryKind.Get:
                    if (ProviderRecords.IsKeyOfMembership(batch[reader.Bytes16()]))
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

    private static bool ReplacesTable(ParsedCommand command, ReadOnlySpan<byte> batch) =>
        command.Conditions is [{ Kind: ConditionKind.RevisionEquals } unchanged]
        && command.Operations is [{ Kind: OperationKind.Put } put]
        && batch[unchanged.Key].SequenceEqual(batch[put.Key])
        && ProviderRecords.KindOf(batch[put.Key], batch[put.Value]) == RecordKind.Membership;
}
