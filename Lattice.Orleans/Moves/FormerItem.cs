using Lattice.Orleans.States;

namespace Lattice.Orleans.Moves;

/// <summary>Something in a former store.</summary>
internal abstract record FormerItem
{
    /// <summary>A state whose grain is known.</summary>
    /// <param name="Id">The state.</param>
    /// <param name="MayBeCleared">Whether the store may have only an empty record for it.</param>
    public sealed record State(StateId Id, bool MayBeCleared) : FormerItem;

    /// <summary>A row with no certain grain. A grain may have copied it when it was activated.</summary>
    public sealed record Row(string Name, AdoNetKey Key, IReadOnlyList<GrainId> Candidates, bool IsCleared) : FormerItem;

    /// <summary>A state of no grain class of the silo.</summary>
    public sealed record Unknown(string Key) : FormerItem;

    public sealed record OfOtherService : FormerItem;

    /// <summary>The store has at least one reminder of the service.</summary>
    public sealed record Reminders : FormerItem;
}
