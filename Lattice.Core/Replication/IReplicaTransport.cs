using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

/// <summary>
/// Sends messages between the replicas of a group. Best effort: messages may be lost, duplicated, delayed and reordered. Never
/// blocks. Called by the loops of all groups.
/// </summary>
public interface IReplicaTransport
{
    /// <summary>Queues a message for <see cref="Message.To"/>.</summary>
    /// <param name="message">The message; immutable from now on.</param>
    void Send(uint group, Message message);

    /// <summary>
    /// Sends the queued messages, unless all of them have <see cref="Message.IsDeferrable"/>. Called when a sender has no further
    /// messages. Thread-safe.
    /// </summary>
    void Flush();

    /// <summary>Sends all queued messages. Called after all replicas have processed a tick. Thread-safe.</summary>
    void FlushAll();

    /// <summary>Names a cluster in all further frames. Thread-safe.</summary>
    void UseCluster(ulong clusterId) { }

    /// <summary>Names a history in all further frames. Thread-safe.</summary>
    void UseHistory(ulong historyId) { }
}
