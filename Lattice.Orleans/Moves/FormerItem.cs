using Lattice.Orleans.States;

namespace Lattice.Orleans.Moves;

/// <summary>Something in a former store.</summary>
internal abstract record FormerItem
{
    /// <summary>A state whose grain is known.</summary>
    public sealed record State(StateId Id) : FormerItem;

    /// <summary>A row with no certain grain. A grain may have copied it when it was activated.</summary>
    public sealed record Row(string Name, AdoNetKey Key, IReadOnlyList<GrainId> Candidates, bool IsCleared) : FormerItem;

    /// <summary>A state of no grain class of the silo.</summary>
    public sealed record Unknown(string Key) : FormerItem;

    /// <summary>A state of another service, or a key of unknown meaning.</summary>
    public sealed record Other : FormerItem;

    /// <summary>The store has at least one reminder of the service.</summary>
    public sealed record Reminders : FormerItem;
}
