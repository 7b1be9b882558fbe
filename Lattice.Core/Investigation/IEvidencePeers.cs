using Lattice.Core.Divergences;

namespace Lattice.Core.Investigation;

/// <summary>What a node that has diverged asks the others. <see cref="EvidenceAnswers"/> answers it.</summary>
public enum EvidenceQuestion
{
    /// <summary>What did the latest entries write?</summary>
    Writes,

    /// <summary>Which records differ from mine?</summary>
    Records,

    /// <summary>Is your replica affected too?</summary>
    State,
}

/// <summary>The nodes that an investigation compares.</summary>
public interface IEvidencePeers
{
    int Self { get; }

    /// <summary>The other members of the cluster.</summary>
    int[] Others { get; }

    /// <summary>Returns the version and the machine of this node.</summary>
    ReportedNode DescribeSelf();

    /// <summary>Returns whether a node answers calls.</summary>
    Task<bool> PingAsync(int node, TimeSpan timeout);

    /// <summary>Returns the answer of a node; empty if it has none, or does not run.</summary>
    /// <exception cref="IOException">The node has not answered in time.</exception>
    Task<ReadOnlyMemory<byte>> AskAsync(int node, EvidenceQuestion question, byte[] request, TimeSpan timeout);
}
