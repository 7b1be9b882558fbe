using Lattice.Core.Commands;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol.Changes;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Verification;

/// <summary>Derives the change records of an entry from the reference model's effects.</summary>
internal sealed class ModelChanges(ModelRecords records, SlotOwnership slots)
{
    private readonly List<StoredChange> _changes = [];
    private TopicTable _topics = TopicTable.Empty;
    private int _next;
    private long _replacedBytes;
    private EntryRules _rules;

    public void Begin(EntryRules rules) => (_next, _replacedBytes, _rules) = (0, 0, rules);

    public void ReadTopics() =>
        _topics = records.Whole(SystemKeys.Topics, records.Find(SystemKeys.Topics)) is { } table
            ? TopicTable.Decode(table.Value.Span, table.Revision)
            : TopicTable.Empty;

    public void RemoveTopics()
    {
        if (records.Find(SystemKeys.Topics) is not null)
        {
            records.Remove(SystemKeys.Topics);
            ReadTopics();
        }
    }

    /// <summary>Notes the effects since the last call.</summary>
    public void Note(ulong revision, ulong clockMs)
    {
        for (_next = _topics.IsEmpty ? records.Effects.Count : _next; _next < records.Effects.Count; _next++)
        {
            (ReadOnlyMemory<byte> key, ModelRecord? before, ModelRecord? after) = records.Effects[_next];
            if (!IsWatched(key.Span))
            {
                continue;
            }

            if (before?.Revision == after?.Revision)
            {
                if (after is not null && after.ExpiryMs != before?.ExpiryMs && _rules.RecordsNewExpiries)
                {
                    _changes.Add(StoredChange.NewExpiry(key, revision, after.Revision, after.ExpiryMs));
                }

                continue;
            }

            bool hasExpired = before is { ExpiryMs: > 0 } && before.ExpiryMs <= clockMs;
            if (hasExpired || after is null)
            {
                Add(hasExpired ? StoredChangeKind.Expired : StoredChangeKind.Delete, key, revision, before, null);
            }

            if (after is not null)
            {
                Add(StoredChangeKind.Put, key, after.Revision, hasExpired ? null : before, after);
            }
        }
    }

    /// <summary>Notes the table that replaces the current one.</summary>
    public void NoteTable(SlotTable next)
    {
        if (
            (slots.Table?.Move, next.Move, _topics.IsEmpty) is ({ Role: SlotMoveRole.Source } move, null, false)
            && move.Slots.Intersect(next.Owned).IsEmpty
        )
        {
            _changes.Add(StoredChange.Moved(move.Slots, move.Other, next.TargetRevision));
        }
    }

    public void End(ref ulong revision)
    {
        foreach (byte[] value in _changes.Count == 0 ? [] : ChangeRecords.Encode(_changes, _rules))
        {
            revision++;
            records.Put(SystemKeys.Changes(revision), revision, 0, value);
        }

        _changes.Clear();
    }

    private bool IsWatched(ReadOnlySpan<byte> key) =>
        key.Length > 0 && !SystemKeys.IsSystem(key) && _topics.Covers(key) && slots.Owns(SlotHash.SlotOf(key));

    private void Add(StoredChangeKind kind, ReadOnlyMemory<byte> key, ulong revision, ModelRecord? before, ModelRecord? after)
    {
        ModelRecord? kept = _replacedBytes >= StateLimits.MaxPreviousBytes ? null : records.Whole(key.Span, before);
        _replacedBytes += before?.ValueLength ?? 0;
        _changes.Add(
            new StoredChange(kind, key, revision)
            {
                ExpiryMs = after?.ExpiryMs ?? 0,
                Value = after?.Value ?? default,
                PreviousRevision = before?.Revision ?? 0,
                Previous = kept is null ? null : (kept.ExpiryMs, kept.Value),
            }
        );
    }
}
