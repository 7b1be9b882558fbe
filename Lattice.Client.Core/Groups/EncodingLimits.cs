using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Groups;

/// <summary>
/// Rejects requests that exceed the wire format before they are queued. In a batch they would fail the requests of other callers
/// too.
/// </summary>
internal static class EncodingLimits
{
    /// <summary>Checks the length of a key.</summary>
    /// <exception cref="LatticeRequestException">The key is too long.</exception>
    public static void Check(ReadOnlyMemory<byte> key)
    {
        if (key.Length > ushort.MaxValue)
        {
            throw new LatticeRequestException(
                RefusalReason.KeyTooLarge,
                $"A key has {key.Length} bytes; the limit is {ushort.MaxValue}. Nothing was done. Use a shorter key."
            );
        }
    }

    /// <summary>Checks the size and the parts of a command.</summary>
    /// <exception cref="LatticeRequestException">
    /// A key is too long, the command is too large, or a part was not created by a method of <see cref="Condition"/> or
    /// <see cref="Operation"/>.
    /// </exception>
    public static void Check(Command command)
    {
        if (command.Conditions.Count + (command.Step is null ? 0 : 1) > byte.MaxValue || command.Operations.Count > byte.MaxValue)
        {
            throw new LatticeRequestException(
                RefusalReason.TransactionTooLarge,
                $"A command has {command.Conditions.Count} conditions and {command.Operations.Count} operations; "
                    + $"the limit is {byte.MaxValue} of each. Nothing was done. Split the command."
            );
        }

        long bytes = 0;
        for (int i = 0; i < command.Conditions.Count; i++)
        {
            Condition condition = command.Conditions[i];
            Check(condition.Key);
            Check(
                condition.Kind is >= ConditionKind.RevisionEquals and <= ConditionKind.Exists,
                nameof(Condition),
                nameof(Condition.IsAbsent)
            );
            bytes += condition.Value.Length;
        }

        for (int i = 0; i < command.Operations.Count; i++)
        {
            Operation operation = command.Operations[i];
            Check(operation.Key);
            Check(operation.Kind is >= OperationKind.Put and <= OperationKind.Expire, nameof(Operation), nameof(Operation.Put));
            bytes += operation.Value.Length;
            if (command.Step is null && SystemKeys.IsOfEtcd(operation.Key.Span))
            {
                throw Reserved();
            }
        }

        if (bytes > RequestStream.LongestRequest)
        {
            throw new LatticeRequestException(
                RefusalReason.Malformed,
                $"The values of a command have {bytes} bytes, but nodes accept at most {RequestStream.LongestRequest} in "
                    + "one request. Nothing was done. Use smaller values."
            );
        }
    }

    /// <summary>Checks the command of an application before it gets the steps and keys of leases and transactions.</summary>
    /// <exception cref="LatticeRequestException">A key is reserved.</exception>
    public static void CheckUnreserved(Command command)
    {
        if (command.Step is null && command.Keys.Any(key => SystemKeys.IsReserved(key.Span)))
        {
            throw Reserved();
        }
    }

    private static LatticeRequestException Reserved() =>
        new(RefusalReason.Malformed, "A key is reserved for Lattice's own records. Nothing was done. Use another key.");

    private static void Check(bool isDefined, string type, string method)
    {
        if (!isDefined)
        {
            throw new LatticeRequestException(
                RefusalReason.Malformed,
                $"A command has an empty {type}. Nothing was done. Create it with {type}.{method} or another of its methods."
            );
        }
    }
}
