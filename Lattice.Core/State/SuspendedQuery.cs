using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Protocol;

namespace Lattice.Core.State;

/// <summary>
/// A query batch that exceeded the time slice of its group. The rest is answered from a snapshot, so the whole batch sees one
/// state.
/// </summary>
internal sealed class SuspendedQuery(ReadOnlyMemory<byte> batch, RecordStore store, IStateSnapshot snapshot, GroupMeta meta) : IDisposable
{
    public ReadOnlyMemory<byte> Batch { get; } = batch;

    /// <summary>The records as of the snapshot.</summary>
    public RecordStore Store { get; } = store;

    public GroupMeta Meta { get; } = meta;

    /// <summary>Slots of the group as of the snapshot.</summary>
    public required SlotTable? Slots { get; init; }

    /// <summary>Locked keys as of the snapshot.</summary>
    public required LockedKeys Locked { get; init; }

    /// <summary>The answers so far.</summary>
    public required WireWriter Result { get; init; }

    /// <summary>Number of queries in the batch.</summary>
    public required uint Count { get; init; }

    /// <summary>Number of queries answered.</summary>
    public required uint Answered { get; set; }

    /// <summary>Offset of the next query in the batch.</summary>
    public required int Position { get; set; }

    /// <summary>Bytes scanned so far.</summary>
    public required long Scanned { get; set; }

    /// <summary>The page of the next query, if that is a scan that has begun.</summary>
    public required PageProgress? Page { get; set; }

    public required LockedGets? LockedGets { get; set; }

    public void Dispose() => snapshot.Dispose();
}

/// <summary>The gets of a batch whose keys are locked.</summary>
/// <param name="Message">Names the first lock.</param>
internal sealed record LockedGets(string Message, List<uint> Numbers);
