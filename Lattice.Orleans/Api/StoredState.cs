namespace Lattice.Orleans;

/// <summary>A copy of a grain's stored state.</summary>
/// <param name="Grain">The grain.</param>
/// <param name="State">Its state.</param>
/// <param name="ExpiresAt">When it is deleted; null: never.</param>
/// <param name="Position">Continues a list after this state. In a result of a typed index, it continues lookups in that index.</param>
public sealed record StoredState<TState>(GrainId Grain, TState State, DateTimeOffset? ExpiresAt, string Position);
