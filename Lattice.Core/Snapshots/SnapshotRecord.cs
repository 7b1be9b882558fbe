using Lattice.Core.Commands;
using Lattice.Core.State;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Core.Snapshots;

/// <summary>A record in a snapshot.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Record">The record; it may have expired.</param>
public readonly record struct SnapshotRecord(ReadOnlyMemory<byte> Key, StateRecord Record);

/// <summary>
/// Selects the records of a snapshot with a key prefix. Skips what clients cannot see: the slot table, system records, and records
/// that have moved to another group.
/// </summary>
internal sealed class SnapshotRecordFilter(ReadOnlyMemory<byte> prefix) : ISnapshotRows
{
    // The first row of a group that has one.
    private SlotTable? _slots;

    /// <summary>The selected records since the list was last cleared.</summary>
    public List<SnapshotRecord> Found { get; } = [];

    /// <summary>Whether no further record can match, since rows are in key order.</summary>
    public bool IsPast { get; private set; }

    /// <inheritdoc/>
    public void Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (kind == RowKind.Record && key.IsEmpty)
        {
            _slots = SlotTable.TryDecode(value[StateRecord.HeaderSize..]);
        }
        else if (kind == RowKind.Record && key.StartsWith(prefix.Span))
        {
            if (SystemKeys.IsSystem(key) || (_slots is { HasForeignRecords: true } && !_slots.Held.Contains(SlotHash.SlotOf(key))))
            {
                return;
            }

            Found.Add(new SnapshotRecord(key.ToArray(), new StateRecord(value.ToArray())));
        }
        else
        {
            IsPast |= kind != RowKind.Record || key.SequenceCompareTo(prefix.Span) > 0;
        }
    }
}
