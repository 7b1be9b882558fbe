using System.Buffers.Binary;
using System.IO.Hashing;

namespace Lattice.Core.Consensus;

public enum EntryKind : byte
{
    /// <summary>Empty entry that a new leader appends to commit an entry of its own term (dissertation, 6.4).</summary>
    Noop = 0,

    /// <summary>A batch of commands for the state machine.</summary>
    Command = 1,

    /// <summary>An encoded <see cref="Configuration"/>.</summary>
    Configuration = 2,
}

/// <summary>One entry of a group's replicated log. Immutable.</summary>
/// <param name="Index">Position in the log, from 1, without gaps.</param>
/// <param name="Term">Term of the leader that created the entry.</param>
/// <param name="Kind">Kind of the payload.</param>
/// <param name="Data">Payload; must not be modified after the entry is created.</param>
public sealed record Entry(ulong Index, ulong Term, EntryKind Kind, ReadOnlyMemory<byte> Data)
{
    /// <summary>
    /// End-to-end checksum of the entry: computed on creation, stored in the log, sent with messages, and verified at every use.
    /// </summary>
    internal ulong Checksum { get; } = CheckOf(Index, Term, Kind, Data.Span);

    /// <summary>Whether the entry still matches its checksum.</summary>
    internal bool IsChecksumValid => Checksum == CheckOf(Index, Term, Kind, Data.Span);

    /// <summary>Size for batch and flow-control limits: the payload and a fixed overhead.</summary>
    public int Size => Data.Length + 24;

    private static ulong CheckOf(ulong index, ulong term, EntryKind kind, ReadOnlySpan<byte> data)
    {
        Span<byte> position = stackalloc byte[(2 * sizeof(ulong)) + 1];
        BinaryPrimitives.WriteUInt64LittleEndian(position, index);
        BinaryPrimitives.WriteUInt64LittleEndian(position[sizeof(ulong)..], term);
        position[^1] = (byte)kind;
        return XxHash3.HashToUInt64(data, (long)XxHash3.HashToUInt64(position));
    }
}

/// <summary>Identifies an entry. Two logs that agree on it agree on all entries before it (log matching property).</summary>
/// <param name="Index">Index of the entry; 0: before the first entry.</param>
/// <param name="Term">Term of the entry; 0 for index 0.</param>
public readonly record struct LogPosition(ulong Index, ulong Term)
{
    /// <summary>
    /// Whether a log that ends here is at least as up-to-date as one that ends at <paramref name="other"/> (Raft paper, 5.4.1).
    /// </summary>
    internal bool IsAtLeast(LogPosition other) => Term > other.Term || (Term == other.Term && Index >= other.Index);
}
