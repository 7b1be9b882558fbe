namespace Lattice.Core.Consensus;

/// <summary>
/// The part of a group's log that was handed to storage, as <c>RaftNode</c> reads it. Appended entries are visible at once. Their
/// durability is reported separately, with <c>RaftNode.Persisted</c>. Called only from the group's loop.
/// </summary>
internal interface IRaftLogStorage
{
    /// <summary>Index of the first readable entry: <see cref="Compacted"/> plus one.</summary>
    ulong FirstIndex { get; }

    /// <summary>Index of the last entry; <c>FirstIndex - 1</c> if there are none.</summary>
    ulong LastIndex { get; }

    /// <summary>Last compacted entry. Its position is still known, its payload is not.</summary>
    LogPosition Compacted { get; }

    /// <param name="index">From <see cref="Compacted"/> to <see cref="LastIndex"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">The index is outside of that range.</exception>
    ulong Term(ulong index);

    /// <summary>Returns the entries from <paramref name="from"/> to <paramref name="to"/>, up to a size limit but at least one.</summary>
    /// <param name="from">First index, at least <see cref="FirstIndex"/>.</param>
    /// <param name="to">Last index plus one, at most <c>LastIndex + 1</c>.</param>
    /// <param name="maxBytes">Limit for the sum of <see cref="Entry.Size"/>.</param>
    IReadOnlyList<Entry> Entries(ulong from, ulong to, int maxBytes);
}
