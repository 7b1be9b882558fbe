using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>Sends a command to the groups of its keys in parts, and joins their results. A part is named by its slots.</summary>
internal sealed class TransactionParts
{
    private readonly ITransactionGroups _groups;
    private readonly Command _command;
    private readonly bool _inspects;
    private readonly LatticeRecord?[] _records;
    private readonly bool[] _held;

    public TransactionParts(ITransactionGroups groups, Command command)
    {
        (_groups, _command, _inspects) = (groups, command, command.Step!.Phase == TransactionPhase.Inspect);
        _records = new LatticeRecord?[_inspects ? command.Conditions.Count : command.Operations.Count];
        _held = new bool[_inspects ? _records.Length : 0];
    }

    /// <summary>The highest revision of the groups that have answered.</summary>
    public ulong Revision { get; private set; }

    /// <summary>The result of the whole command, once each part has succeeded.</summary>
    public CommandResult Joined => new(Success, Revision, _records, _held, RefusalReason.None, "");

    // An inspection reports its conditions even if all hold.
    private CommandStatus Success => _inspects ? CommandStatus.ConditionFailed : CommandStatus.Done;

    private bool Locks => _command.Step!.Phase is TransactionPhase.Prepare or TransactionPhase.Inspect;

    public static HashSet<int> SlotsOf(IEnumerable<ReadOnlyMemory<byte>> keys) => [.. keys.Select(key => SlotHash.SlotOf(key.Span))];

    /// <summary>Sends all parts in order. Returns the joined result, or that of the part that has failed.</summary>
    public async Task<CommandResult> SendAllAsync() => await SendInOrderAsync(SlotsOf(_command.Keys)).ConfigureAwait(false) ?? Joined;

    /// <summary>
    /// Sends parts in the order of the groups, so that transactions do not wait for each other in a circle. Waits for locked keys, and
    /// follows slots that move. Many busy keys are never free at one moment, so after a wait it locks fewer, in the order of the slots.
    /// </summary>
    /// <returns>The result of a part that was rejected or could not be prepared; null if all have succeeded.</returns>
    public async Task<CommandResult?> SendInOrderAsync(IEnumerable<int> slots)
    {
        HashSet<int> left = [.. slots];
        int slotsPerPart = left.Count;
        while (left.Count > 0)
        {
            Func<int, uint> groupOf = _groups.Map;
            uint group = left.Min(groupOf);
            HashSet<int> part = [.. left.Where(slot => groupOf(slot) == group).Order().Take(slotsPerPart)];
            CommandResult result = await _groups.SendAsync(group, PartOf(part)).ConfigureAwait(false);
            if (result.Reason.IsTransient())
            {
                slotsPerPart = result.Reason == RefusalReason.Busy && Locks ? Math.Max(1, part.Count / 2) : slotsPerPart;
                await _groups.PauseAsync(result.Reason).ConfigureAwait(false);
                continue;
            }

            if (result.Status != Success)
            {
                return result;
            }

            Add(part, result);
            left.ExceptWith(part);
            slotsPerPart = Math.Min(2 * slotsPerPart, left.Count);
        }

        return null;
    }

    /// <summary>Sends parts to all their groups at once. It cannot wait for a locked key, because it may hold keys of any group.</summary>
    /// <returns>The result of a part that was rejected or could not be prepared; null if all have succeeded.</returns>
    public async Task<CommandResult?> SendAtOnceAsync(IEnumerable<int> slots)
    {
        (uint Group, HashSet<int> Slots)[] parts = [.. slots.GroupBy(_groups.Map).Select(part => (part.Key, part.ToHashSet()))];
        CommandResult[] results = await Task.WhenAll(parts.Select(part => _groups.SendAsync(part.Group, PartOf(part.Slots))))
            .ConfigureAwait(false);
        if (Array.Find(results, result => result.Status != Success) is { } failure)
        {
            return failure;
        }

        for (int i = 0; i < parts.Length; i++)
        {
            Add(parts[i].Slots, results[i]);
        }

        return null;
    }

    public Command PartOf(HashSet<int> slots) =>
        new([.. _command.Conditions.Where(c => IsIn(slots, c.Key))], [.. _command.Operations.Where(o => IsIn(slots, o.Key))])
        {
            Step = _command.Step! with { Keys = [.. _command.Step.Keys.Where(k => IsIn(slots, k.Key))] },
        };

    /// <summary>Takes the records of a part that has succeeded. Its result may have further ones at the end.</summary>
    public void Add(HashSet<int> slots, CommandResult result)
    {
        for (int i = 0, next = 0; i < _records.Length; i++)
        {
            if (_inspects && IsIn(slots, _command.Conditions[i].Key))
            {
                (_held[i], _records[i]) = (result.Held[next], result.Records[next]);
                next++;
            }
            else if (!_inspects && IsIn(slots, _command.Operations[i].Key))
            {
                _records[i] = result.Records[next++];
            }
        }

        Revision = Math.Max(Revision, result.Revision);
    }

    private static bool IsIn(HashSet<int> slots, ReadOnlyMemory<byte> key) => slots.Contains(SlotHash.SlotOf(key.Span));
}
