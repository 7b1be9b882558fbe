namespace Lattice.Core.Histories;

/// <summary>The history of a node's data. Thread-safe.</summary>
public interface INodeHistory
{
    /// <summary>Null until the node has applied the record of the cluster's first history, or has met another one.</summary>
    History? Own { get; }

    /// <summary>Whether the node has met a later history. From then on, its replicas take no input.</summary>
    bool HasEnded { get; }

    /// <summary>Whether the node is about to enter another history.</summary>
    bool IsChanging { get; }

    /// <summary>Returns what the node tells its peers about its history and its logs.</summary>
    HistoryReport Report();

    /// <summary>Reacts to a history that a peer, the archive or this node's survey names.</summary>
    /// <param name="isServed">Whether it has a leader. An empty node prefers such a history.</param>
    void Meet(History other, bool isServed = false);
}
