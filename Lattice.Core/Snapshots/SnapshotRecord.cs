using Lattice.Core.State;
using Lattice.Core.Storage;

namespace Lattice.Core.Snapshots;

/// <summary>A record in a snapshot.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Record">The record; it may have expired.</param>
public readonly record struct SnapshotRecord(ReadOnlyMemory<byte> Key, StateRecord Record)
{
    /// <summary>Its lease; 0 if it has none, or if it was read as it is stored.</summary>
    public ulong Lease { get; init; }
}

/// <summary>Selects the records of a snapshot with a key prefix.</summary>
internal sealed class SnapshotRecordFilter(ReadOnlyMemory<byte> prefix) : ISnapshotRows
{
    /// <summary>The selected records since the list was last cleared.</summary>
    public List<SnapshotRecord> Found { get; } = [];

    /// <summary>Whether no further record can match, since rows are in key order.</summary>
    public bool IsPast { get; private set; }

    /// <inheritdoc/>
    public void Row(RowKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        if (kind == RowKind.Record && key.StartsWith(prefix.Span))
        {
            Found.Add(new SnapshotRecord(key.ToArray(), new StateRecord(value.ToArray())));
        }
        else
        {
            IsPast |= kind != RowKind.Record || key.SequenceCompareTo(prefix.Span) > 0;
        }
    }
}
