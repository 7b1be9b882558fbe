using Lattice.Client.Core.Commits;
using Lattice.Client.Core.Groups;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Transactions;

namespace Lattice.Client.Core.InMemory;

/// <summary>Rejects the commands that a cluster with the default limits rejects.</summary>
internal static class MemoryRules
{
    private const int MaxKeyBytes = 1024;
    private const int MaxValueBytes = 1 << 20;
    private const int MaxOperations = 128;
    private const int MaxCommandBytes = 4 << 20;

    public static void Check(Command command)
    {
        // Throws for a command without keys.
        _ = command.Slot;
        EncodingLimits.Check(command);
        Command whole = LeaseCommands.Attach(command);
        int count = Math.Max(whole.Conditions.Count, whole.Operations.Count);
        Limit(count, MaxOperations, RefusalReason.TransactionTooLarge, "number of conditions or operations");
        foreach (ReadOnlyMemory<byte> key in command.Keys)
        {
            Limit(key.Length, MaxKeyBytes, RefusalReason.KeyTooLarge, "size of a key");
            if (key.IsEmpty || SystemKeys.IsReserved(key.Span))
            {
                throw new LatticeRequestException(RefusalReason.Malformed, "A key is empty or reserved. Use another key.");
            }
        }

        var written = new HashSet<ReadOnlyMemory<byte>>(KeyComparer.Instance);
        foreach (Operation operation in command.Operations)
        {
            Limit(operation.Value.Length, MaxValueBytes, RefusalReason.ValueTooLarge, "size of a value");
            if (operation.Kind != OperationKind.Get && !written.Add(operation.Key))
            {
                throw new LatticeRequestException(RefusalReason.WrittenTwice, "The command writes a key twice.");
            }
        }

        int bytes = command.Conditions.Sum(c => c.Key.Length + c.Value.Length) + command.Operations.Sum(o => o.Key.Length + o.Value.Length);
        Limit(bytes, MaxCommandBytes, RefusalReason.Malformed, "size of the command");
    }

    private static void Limit(int actual, int limit, RefusalReason reason, string what)
    {
        if (actual > limit)
        {
            throw new LatticeRequestException(reason, $"The {what} is {actual}; the limit is {limit}. Nothing was done.");
        }
    }
}
