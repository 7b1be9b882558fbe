using Lattice.Core.Consensus;
using Lattice.Core.Wire;

namespace Lattice.Core.Replay;

/// <summary>A committed entry of a group's log.</summary>
/// <param name="TimeMs">When its leader proposed it; 0 if it has no commands.</param>
/// <param name="Digest">Digest of the state after it; null if the replica no longer knew it.</param>
public readonly record struct ArchivedEntry(
    uint Group,
    LogPosition Position,
    EntryKind Kind,
    ReadOnlyMemory<byte> Data,
    ulong TimeMs,
    UInt128? Digest
)
{
    public const int Overhead = 64;

    /// <summary>In place of a time between nodes: the archiver has to place the entry. No segment has it.</summary>
    internal const ulong UnknownTime = ulong.MaxValue;

    /// <summary>How far the clock of its group was ahead of the archiver's, at least. Its time is then that of its collection.</summary>
    public ulong AheadMs =>
        Kind == EntryKind.Command && EntryPayload.TryReadTime(Data.Span, out ulong stampMs) && stampMs > TimeMs ? stampMs - TimeMs : 0;
}
