using System.Collections.Immutable;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Orleans.Storage;

namespace Lattice.Orleans.Storage;

/// <summary>
/// Remembers writes whose outcome is unknown, for example after a timeout. Such a write may be applied although the grain got an
/// exception and still has the old ETag. The grain's next write would then fail with an
/// <see cref="InconsistentStateException"/>, as if another activation had changed the state.
/// </summary>
/// <remarks>
/// The grain may even have read the old state before the delayed write arrived. It then continues from that state, so its next
/// write replaces the delayed one.
/// </remarks>
internal sealed class UnconfirmedWrites
{
    // Only one of them can be applied, because all expect the same revision. A grain that gets more timeouts in a row may get the
    // exception.
    private const int MaxWrites = 16;

    private const string Deleted = "";

    private ImmutableArray<string> _writes = [];

    /// <summary>Whether a write that failed with this exception may be applied.</summary>
    public static bool IsUnconfirmed(Exception exception) =>
        exception is LatticeTimeoutException or OperationCanceledException || exception.GetType() == typeof(LatticeException);

    public void Add(Operation write)
    {
        string id = write.Kind == OperationKind.Delete ? Deleted : StateValue.IdOf(write.Value)!;
        ImmutableInterlocked.Update(ref _writes, earlier => [.. earlier.TakeLast(MaxWrites - 1), id]);
    }

    /// <summary>Whether one of the remembered writes was the last one to the record.</summary>
    public bool Explain(LatticeRecord? present) =>
        (present is null ? Deleted : StateValue.IdOf(present.Value)) is { } id && _writes.Contains(id);

    /// <summary>Forgets the writes, after a later one has succeeded.</summary>
    public void Clear() => _writes = [];
}
