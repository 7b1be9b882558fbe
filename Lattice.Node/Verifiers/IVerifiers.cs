using Lattice.Node.Hosting;

namespace Lattice.Node.Verifiers;

/// <summary>Reaches the <see cref="GroupVerifier"/> of each group, on whichever node hosts it.</summary>
public interface IVerifiers
{
    /// <inheritdoc cref="GroupVerifier.CompareIfDueAsync"/>
    ValueTask<VerifierReport> CompareAsync(uint group);

    ValueTask<IncidentHistory> IncidentsAsync(uint group);

    /// <summary>Opens the storage for the incidents of a group.</summary>
    IStateStore<IncidentContent> OpenStore(uint group);
}
