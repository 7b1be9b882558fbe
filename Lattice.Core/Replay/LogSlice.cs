namespace Lattice.Core.Replay;

/// <summary>What follows the entries of a slice. The numbers are part of the format between nodes.</summary>
public enum SliceEnd : byte
{
    /// <summary>Other entries may be committed, but the replica cannot give them yet.</summary>
    Unknown = 0,

    /// <summary>The replica leads, and has committed no other entry.</summary>
    Current = 1,

    /// <summary>The replica has further entries.</summary>
    More = 2,

    /// <summary>The replica leads, and its log does not continue from the cursor.</summary>
    Lacking = 3,
}

/// <summary>A replica's answer to a <see cref="LogCursor"/>.</summary>
/// <param name="Term">The replica's term, which exposes a former leader.</param>
public sealed record LogSlice(uint Group, ulong Term, SliceEnd End, IReadOnlyList<ArchivedEntry> Entries);
