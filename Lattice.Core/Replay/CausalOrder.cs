using Lattice.Core.Commands;
using Lattice.Core.Consensus;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Replay;

/// <summary>
/// Decides whether an entry has to wait for one of another group. The leaders' clocks differ, so the times of the entries do not tell.
/// Each rule held when the cluster executed the entry, so the entries that obey all rules are a state from which it can recover.
/// </summary>
internal sealed class CausalOrder(IReadOnlyDictionary<uint, ReplayedGroup> groups)
{
    private readonly ParsedCommand _command = new();

    /// <summary>Returns the effects on records whose slots the group owns. The others are copies and leftovers of a move.</summary>
    public static IEnumerable<Effect> OwnEffects(StateMachine state, IEnumerable<Effect> effects)
    {
        SlotSet owned = state.Slots.Owned;
        foreach (Effect effect in effects)
        {
            if (ChangesSlotTable(effect))
            {
                owned = TableOf(effect.After)?.Owned ?? owned;
            }
            else if (owned.Contains(SlotHash.SlotOf(effect.Key.Span)))
            {
                yield return effect;
            }
        }
    }

    public static SlotTable? TableOf(StateRecord record) => record.Exists ? SlotTable.TryDecode(record.ValueSpan) : null;

    /// <summary>Whether the next entry of a data group may be committed.</summary>
    public bool Allows(ReplayedGroup group) => !EffectsWithoutCause(group).Any();

    /// <summary>Whether a cause that the next entry of a data group lacks may be among the entries that wait in other groups.</summary>
    public bool MayGetCause(ReplayedGroup group)
    {
        Effect[] lacking = [.. EffectsWithoutCause(group)];

        // Only nodes move slots, so such a step is never invented.
        if (lacking.Any(ChangesSlotTable))
        {
            return true;
        }

        HashSet<(TransactionPhase, UInt128)> causes = [.. lacking.Select(CauseOf)];
        return groups.Values.Where(other => other != group).SelectMany(other => other.Waiting).SelectMany(StepsOf).Any(causes.Contains);
    }

    /// <summary>A group stores its table of slots as the record with the empty key.</summary>
    private static bool ChangesSlotTable(Effect effect) => effect.Key.IsEmpty;

    private static bool Changes(Effect effect, SystemKind kind) => SystemKeys.KindOf(effect.Key.Span) == kind;

    /// <summary>The record of an undecided transaction has a time to live. The commit replaces it by one that does not expire.</summary>
    private static bool IsCommitted(StateRecord transaction) => transaction is { Exists: true, ExpiryMs: 0 };

    private static TransactionStep CommitOf(StateRecord transaction)
    {
        var reader = new FieldReader(transaction.Value);
        return TransactionStep.Read(ref reader);
    }

    /// <summary>Returns the step that an effect waits for, if it breaks a rule of transactions.</summary>
    private static (TransactionPhase Phase, UInt128 Transaction) CauseOf(Effect effect)
    {
        if (Changes(effect, SystemKind.Intent))
        {
            return (TransactionPhase.Decide, Intent.TransactionOf(effect.Before.ValueStart));
        }

        return IsCommitted(effect.After)
            ? (TransactionPhase.Prepare, CommitOf(effect.After).Id)
            : (TransactionPhase.Commit, CommitOf(effect.Before).Id);
    }

    /// <summary>Returns the effects of the next entry that break a rule.</summary>
    private IEnumerable<Effect> EffectsWithoutCause(ReplayedGroup group)
    {
        // Only moves of slots and transactions over groups depend on other groups, and most entries have neither.
        Effect[] effects = [.. group.Execute().Effects.Where(effect => ChangesSlotTable(effect) || SystemKeys.IsSystem(effect.Key.Span))];
        if (effects.Length == 0)
        {
            return [];
        }

        var appliedTransactions = new Lazy<HashSet<UInt128>>(() => AppliedBy(group.Next!.Value));
        IEnumerable<Effect> moves = effects.Where(effect => ChangesSlotTable(effect) && !MoveEndsAfterTheOtherGroupIsReady(effect));
        return moves.Concat(OwnEffects(group.State!, effects).Where(effect => !ObeysRulesOfTransactions(effect, appliedTransactions)));
    }

    private bool ObeysRulesOfTransactions(Effect effect, Lazy<HashSet<UInt128>> appliedTransactions) =>
        AllKeysAreLockedBeforeTheCommit(effect)
        && IntentIsAppliedAfterTheCommit(effect, appliedTransactions)
        && RecordEndsAfterItsIntents(effect);

    /// <summary>
    /// A restored cluster completes a committed transaction by applying its intents. Without this rule, a group could still lack its
    /// intents, and the transaction would be restored in part.
    /// </summary>
    private bool AllKeysAreLockedBeforeTheCommit(Effect effect)
    {
        bool commits = Changes(effect, SystemKind.Transaction) && IsCommitted(effect.After);
        return !commits || LocksOf(effect.After).All(isLocked => isLocked);
    }

    /// <summary>
    /// A restored cluster aborts a transaction that is not committed. Without this rule, one group could already show its part, while
    /// the others would discard theirs.
    /// </summary>
    private bool IntentIsAppliedAfterTheCommit(Effect effect, Lazy<HashSet<UInt128>> appliedTransactions)
    {
        bool removesIntent = Changes(effect, SystemKind.Intent) && !effect.After.Exists;
        if (!removesIntent)
        {
            return true;
        }

        UInt128 transaction = Intent.TransactionOf(effect.Before.ValueStart);
        bool isDiscarded = !appliedTransactions.Value.Contains(transaction);
        return isDiscarded || IsCommitted(Read(SystemKeys.Transaction(transaction)));
    }

    /// <summary>
    /// A restored cluster reads a missing record as an abort. Without this rule, it would discard the remaining intents of a
    /// transaction that other groups have applied.
    /// </summary>
    private bool RecordEndsAfterItsIntents(Effect effect)
    {
        bool endsRecord = Changes(effect, SystemKind.Transaction) && IsCommitted(effect.Before) && !IsCommitted(effect.After);
        return !endsRecord || !LocksOf(effect.Before).Any(isLocked => isLocked);
    }

    /// <summary>
    /// A target owns slots after the source has given them up, and the source forgets them after that. Without this rule, two groups
    /// could own a slot, or none would have its records.
    /// </summary>
    private bool MoveEndsAfterTheOtherGroupIsReady(Effect effect)
    {
        if (TableOf(effect.Before)?.Move is not { } move || TableOf(effect.After) is not { Move: null } after)
        {
            return true;
        }

        // An abandoned move leaves the slots with the source, and depends on no other group.
        bool ownsSlots = after.Owned.Contains(move.Slots);
        return move.Role switch
        {
            SlotMoveRole.Target when ownsSlots => HasReached(move.Other, after.Revision),
            SlotMoveRole.Source when !ownsSlots => HasReached(move.Other, after.TargetRevision),
            _ => true,
        };
    }

    private bool HasReached(uint group, ulong revision) => groups.GetValueOrDefault(group)?.State?.Revision >= revision;

    /// <summary>Returns for each key of a committed transaction whether it has locked it.</summary>
    private bool[] LocksOf(StateRecord transaction)
    {
        TransactionStep commit = CommitOf(transaction);
        return
        [
            .. commit
                .Keys.Where(key => SystemKeys.KindOf(key.Key.Span) != SystemKind.Lease)
                .Select(key => Intent.TransactionOf(Read(SystemKeys.Intent(key.Key.Span)).ValueStart) == commit.Id),
        ];
    }

    /// <summary>Returns the transactions whose intents an entry applies. It may discard those of others at any time.</summary>
    private HashSet<UInt128> AppliedBy(ArchivedEntry entry) =>
        [.. StepsOf(entry).Where(step => step.Phase == TransactionPhase.Commit).Select(step => step.Transaction)];

    private List<(TransactionPhase Phase, UInt128 Transaction)> StepsOf(ArchivedEntry entry)
    {
        List<(TransactionPhase, UInt128)> steps = [];
        if (entry.Kind != EntryKind.Command)
        {
            return steps;
        }

        foreach (ReadOnlyMemory<byte> batch in EntryPayload.Decode(entry.Data).Batches)
        {
            int commands = WriteBatchReader.TryOpen(batch.Span, _command, out WriteBatchReader reader, out int count) ? count : 0;
            for (; commands > 0 && reader.TryRead(_command); commands--)
            {
                steps.Add((_command.Phase, _command.Decided != 0 ? _command.Decided : _command.Transaction));
                AddCommitsOfRecords(steps, batch.Span);
            }
        }

        return steps;
    }

    /// <summary>A two-phase commit has no step that decides. It puts the transaction's record, without a time to live.</summary>
    private void AddCommitsOfRecords(List<(TransactionPhase, UInt128)> steps, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in _command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            if (SystemKeys.KindOf(key) == SystemKind.Transaction && operation is { Kind: OperationKind.Put, TimeToLiveMs: 0 })
            {
                steps.Add((TransactionPhase.Decide, SystemKeys.TransactionOf(key)));
            }
        }
    }

    /// <summary>Reads a record from the group that owns its slot, or else from the one that has given it up.</summary>
    private StateRecord Read(byte[] key)
    {
        int slot = SlotHash.SlotOf(key);
        IEnumerable<StateMachine> states = groups.Values.Where(group => group.Id != 0).Select(group => group.State).OfType<StateMachine>();
        StateMachine? holder = states.FirstOrDefault(state => state.Slots.Owned.Contains(slot))
            ?? states.FirstOrDefault(state => state.Slots.Table?.Held.Contains(slot) == true);
        return holder?.Records.Read(key) ?? default;
    }
}
