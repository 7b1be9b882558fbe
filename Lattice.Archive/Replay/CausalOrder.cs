using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Core.Wire;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Archive.Replay;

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
            if (effect.Key.IsEmpty)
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
    public bool Allows(ReplayedGroup group)
    {
        Effect[] special = [.. group.Execute().Effects.Where(effect => effect.Key.IsEmpty || SystemKeys.IsSystem(effect.Key.Span))];
        HashSet<UInt128>? applied = null;
        return special.All(effect => !effect.Key.IsEmpty || AllowsMove(TableOf(effect.Before), TableOf(effect.After)))
            && OwnEffects(group.State!, special)
                .All(effect =>
                    SystemKeys.KindOf(effect.Key.Span) switch
                    {
                        SystemKind.Transaction when IsCommitted(effect.After) => LocksOf(effect.After).All(isLocked => isLocked),
                        SystemKind.Transaction when IsCommitted(effect.Before) => !LocksOf(effect.Before).Any(isLocked => isLocked),
                        SystemKind.Intent when !effect.After.Exists && Intent.TransactionOf(effect.Before.ValueStart) is var id => !(
                            applied ??= AppliedBy(group.Next!.Value.Data)
                        ).Contains(id) || IsCommitted(Read(SystemKeys.Transaction(id))),
                        _ => true,
                    }
                );
    }

    private static bool IsCommitted(StateRecord transaction) => transaction is { Exists: true, ExpiryMs: 0 };

    /// <summary>A target owns slots after the source has given them up, and the source forgets them after that.</summary>
    private bool AllowsMove(SlotTable? before, SlotTable? after) =>
        (before?.Move, after) switch
        {
            ({ Role: SlotMoveRole.Target } move, { Move: null }) when after.Owned.Contains(move.Slots) => HasReached(
                move.Other,
                after.Revision
            ),
            ({ Role: SlotMoveRole.Source } move, { Move: null }) when !after.Owned.Contains(move.Slots) => HasReached(
                move.Other,
                after.TargetRevision
            ),
            _ => true,
        };

    private bool HasReached(uint group, ulong revision) => groups.GetValueOrDefault(group)?.State?.Revision >= revision;

    /// <summary>Returns for each key of a committed transaction whether it has locked it.</summary>
    private bool[] LocksOf(StateRecord transaction)
    {
        var reader = new FieldReader(transaction.Value);
        TransactionStep commit = TransactionStep.Read(ref reader);
        return
        [
            .. commit
                .Keys.Where(key => SystemKeys.KindOf(key.Key.Span) != SystemKind.Lease)
                .Select(key => Intent.TransactionOf(Read(SystemKeys.Intent(key.Key.Span)).ValueStart) == commit.Id),
        ];
    }

    /// <summary>Returns the transactions whose intents an entry applies. It may discard those of others at any time.</summary>
    private HashSet<UInt128> AppliedBy(ReadOnlyMemory<byte> entry)
    {
        var applied = new HashSet<UInt128>();
        foreach (ReadOnlyMemory<byte> batch in EntryPayload.Decode(entry).Batches)
        {
            int commands = WriteBatchReader.TryOpen(batch.Span, _command, out WriteBatchReader reader, out int count) ? count : 0;
            for (; commands > 0 && reader.TryRead(_command); commands--)
            {
                if (_command.Phase == TransactionPhase.Commit)
                {
                    applied.Add(_command.Transaction);
                }
            }
        }

        return applied;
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
