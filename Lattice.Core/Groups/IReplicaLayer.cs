namespace Lattice.Core.Groups;

/// <summary>Data that a node derives from its records and keeps in memory. Members are called from any thread.</summary>
public interface IReplicaLayer
{
    /// <summary>Whether data that a leader needs is still being loaded. The node gets no leadership meanwhile.</summary>
    bool IsLoading { get; }

    /// <summary>Checks the data, as a part of the scrub. Returns the finding, after which the node stops; null if there is none.</summary>
    string? Verify();
}
