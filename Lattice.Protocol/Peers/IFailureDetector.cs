namespace Lattice.Protocol.Peers;

internal interface IFailureDetector
{
    /// <summary>
    /// Returns whether this node considers a process gone: its port refuses connections, or its host is unreachable and its heartbeat is
    /// overdue.
    /// </summary>
    Task<bool> IsGoneAsync(PeerProcess silo);
}
