using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Core.State;

/// <summary>Collects the changes of watched keys while an entry is executed, and stages them as change records at its end.</summary>
internal sealed class ChangeRecorder(UncommittedRecords records, SlotOwnership slots)
{
    private readonly List<StoredChange> _changes = [];
    private TopicTable? _topics;

    // Number of effects that were examined.
    private int _seen;
    private long _previousBytes;
    private EntryRules _rules;

    private TopicTable Topics => _topics ??= ReadTopics();

    public void BeginEntry(EntryRules rules) => (_seen, _previousBytes, _rules) = (records.Effects.Count, 0, rules);

    /// <summary>Called after a command that may have changed the topics.</summary>
    public void ReloadTopics() => _topics = null;

    /// <summary>Ends all watches, because they may have seen changes that a recovery has undone.</summary>
    public void RemoveTopics()
    {
        if (records.Read(SystemKeys.Topics) is { Exists: true } stored)
        {
            records.Remove(SystemKeys.Topics, stored);
            ReloadTopics();
        }
    }

    /// <summary>Collects the effects since the last call.</summary>
    public void Collect(ulong revision, ulong clockMs)
    {
        TopicTable topics = Topics;
        IReadOnlyList<Effect> effects = records.Effects;
        for (int i = _seen; !topics.IsEmpty && i < effects.Count; i++)
        {
            ReadOnlySpan<byte> key = effects[i].Key.Span;
            if (!key.IsEmpty && topics.Covers(key) && !SystemKeys.IsSystem(key) && slots.Owns(SlotHash.SlotOf(key)))
            {
                Collect(effects[i], revision, clockMs);
            }
        }

        _seen = effects.Count;
    }

    /// <summary>Called before the slot table is replaced. If that completes a move, the watchers of its slots follow them.</summary>
    public void CollectMove(SlotTable next)
    {
        if (
            !Topics.IsEmpty
            && slots.Table?.Move is { Role: SlotMoveRole.Source } move
            && next.Move is null
            && !next.Owned.Overlaps(move.Slots)
        )
        {
            _changes.Add(StoredChange.Moved(move.Slots, move.Other, next.TargetRevision));
        }
    }

    /// <summary>Stages the change records, each with a revision of its own. Returns the last revision.</summary>
    public ulong EndEntry(ulong revision)
    {
        if (_changes.Count > 0)
        {
            foreach (byte[] value in ChangeRecords.Encode(_changes, _rules))
            {
                byte[] key = SystemKeys.Changes(++revision);
                records.Put(key, records.Read(key), revision, 0, value);
            }

            _changes.Clear();
        }

        return revision;
    }

    private void Collect(Effect effect, ulong revision, ulong clockMs)
    {
        (ReadOnlyMemory<byte> key, StateRecord before, StateRecord after) = effect;
        if (before.Exists && after.Exists && before.Revision == after.Revision)
        {
            if (_rules.RecordsNewExpiries && before.ExpiryMs != after.ExpiryMs)
            {
                _changes.Add(StoredChange.NewExpiry(key, revision, after.Revision, after.ExpiryMs));
            }

            return;
        }

        if (StateRecord.IsExpired(before.ExpiryMs, clockMs))
        {
            Add(new StoredChange(StoredChangeKind.Expired, key, revision), before);
            before = default;
        }

        if (after.Exists)
        {
            Add(new StoredChange(StoredChangeKind.Put, key, after.Revision) { ExpiryMs = after.ExpiryMs, Value = after.Value }, before);
        }
        else if (before.Exists)
        {
            Add(new StoredChange(StoredChangeKind.Delete, key, revision), before);
        }
    }

    private void Add(StoredChange change, StateRecord before)
    {
        bool withPrevious = before.Exists && _previousBytes < StateLimits.MaxPreviousBytes;
        _previousBytes += before.ValueLength;
        _changes.Add(
            change with
            {
                PreviousRevision = before.Revision,
                Previous = withPrevious ? (before.ExpiryMs, records.Whole(change.Key.Span, before).Value) : null,
            }
        );
    }

    private TopicTable ReadTopics()
    {
        StateRecord record = records.Whole(SystemKeys.Topics, records.Read(SystemKeys.Topics));
        return TopicTable.Decode(record.ValueSpan, record.Revision);
    }
}
