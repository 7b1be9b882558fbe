using Lattice.Client;

namespace Lattice.Orleans;

/// <summary>A change that a watch of states delivers.</summary>
/// <param name="Kind">Kind of the change. A state that was cleared counts as deleted.</param>
/// <param name="Grain">The grain; the default for <see cref="ChangeKind.Progress"/>.</param>
/// <param name="Stored">The new state of a put.</param>
/// <param name="Token">Resumes the watch after this change. Null while the present states are delivered.</param>
public sealed record StateChange<TState>(ChangeKind Kind, GrainId Grain, StoredState<TState>? Stored, WatchToken? Token);
