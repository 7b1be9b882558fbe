using Lattice.Grains.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>Sends a command to the groups of its keys in parts, and joins the results.</summary>
internal static class TransactionParts
{
    /// <summary>
    /// Sends the parts in the order of the groups, so that transactions do not wait for each other in a circle. Waits for locked keys.
    /// Ends early with the result of a part that was rejected, or could not be prepared.
    /// </summary>
    public static async Task<CommandResult> SendAsync(ITransactionGroups groups, Command command)
    {
        TransactionStep step = command.Step!;
        bool inspects = step.Phase == TransactionPhase.Inspect;
        var records = new LatticeRecord?[inspects ? command.Conditions.Count : command.Operations.Count];
        bool[] held = new bool[inspects ? records.Length : 0];
        ulong revision = 0;
        HashSet<int> left = [.. command.Keys.Select(key => SlotHash.SlotOf(key.Span))];
        while (left.Count > 0)
        {
            Func<int, uint> groupOf = groups.Map;
            uint group = left.Min(groupOf);
            HashSet<int> slots = [.. left.Where(slot => groupOf(slot) == group)];
            bool IsPart(ReadOnlyMemory<byte> key) => slots.Contains(SlotHash.SlotOf(key.Span));

            var part = new Command([.. command.Conditions.Where(c => IsPart(c.Key))], [.. command.Operations.Where(o => IsPart(o.Key))])
            {
                Step = step with { Keys = [.. step.Keys.Where(k => IsPart(k.Key))] },
            };
            CommandResult result = await groups.SendAsync(group, part).ConfigureAwait(false);
            if (result.Reason.IsTransient())
            {
                await groups.PauseAsync(result.Reason).ConfigureAwait(false);
                continue;
            }

            if (result.Status != (inspects ? CommandStatus.ConditionFailed : CommandStatus.Done))
            {
                return result;
            }

            for (int i = 0, next = 0; i < records.Length; i++)
            {
                if (inspects && IsPart(command.Conditions[i].Key))
                {
                    (held[i], records[i]) = (result.Held[next], result.Records[next]);
                    next++;
                }
                else if (!inspects && IsPart(command.Operations[i].Key))
                {
                    records[i] = result.Records[next++];
                }
            }

            revision = Math.Max(revision, result.Revision);
            left.ExceptWith(slots);
        }

        CommandStatus status = inspects ? CommandStatus.ConditionFailed : CommandStatus.Done;
        return new CommandResult(status, revision, records, held, RefusalReason.None, "");
    }
}
