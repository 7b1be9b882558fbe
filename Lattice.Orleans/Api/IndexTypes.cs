using Lattice.Client;

namespace Lattice.Orleans;

/// <summary>Another grain has the value of a unique index. Nothing was written.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.unique-index-exception")]
public sealed class UniqueIndexException(string index, GrainId owner, string message) : LatticeException(message)
{
    /// <summary>Name of the index.</summary>
    [Id(0)]
    public string Index { get; internal set; } = index;

    /// <summary>The grain that has the value.</summary>
    [Id(1)]
    public GrainId Owner { get; internal set; } = owner;
}

/// <summary>A lookup could miss states, because its index is not complete. The message says why.</summary>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Alias("lattice.index-incomplete-exception")]
public sealed class IndexIncompleteException(string message) : LatticeException(message);

/// <summary>Whether an index can be used.</summary>
/// <param name="IsComplete">Whether lookups are answered.</param>
/// <param name="States">Number of the states that its build has read so far.</param>
/// <param name="Obstacle">What keeps it from being completed; null: nothing.</param>
public sealed record IndexStatus(bool IsComplete, long States, string? Obstacle);

/// <summary>Result of comparing an index with the states.</summary>
/// <param name="States">Number of the compared states.</param>
/// <param name="Missing">States that were not in the index. They are now.</param>
/// <param name="Stale">Entries whose states did not have the value. They are deleted.</param>
/// <param name="Duplicates">States that are not in a unique index, because another one has their value.</param>
public sealed record IndexCheck(long States, long Missing, long Stale, long Duplicates);
