namespace Lattice.Node.LifeCycle;

/// <summary>The states of a <see cref="NodeLifeCycle"/>.</summary>
internal enum NodePhase
{
    /// <summary>The data directory is not in use. Only now can an operator restore it, or clear its divergence.</summary>
    Closed,

    /// <summary>The node replays the archive of a primary, until it is promoted or its peers are a running cluster.</summary>
    Following,

    /// <summary>The data is locked, checked and open. The replicas do not run yet.</summary>
    Open,

    Serving,

    /// <summary>A check or the disk has failed. After a divergence, the node writes its report.</summary>
    Halted,

    /// <summary>The node closes its data and opens it again: emptied after a divergence, or to join a later history.</summary>
    Rebuilding,

    /// <summary>The host has disposed the node. Another start needs a new life cycle.</summary>
    Ended,
}
