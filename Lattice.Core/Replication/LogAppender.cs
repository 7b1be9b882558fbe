using Lattice.Core.Consensus;
using Lattice.Core.Log;

namespace Lattice.Core.Replication;

/// <summary>
/// Writes a replica's entries, term and vote to the log, and delays dependent messages until they are durable. No message depends
/// on a commit index, or on a term without a vote, so these are written with the next entries.
/// </summary>
internal sealed class LogAppender(ReplicaComponents components, TimeProvider time)
{
    private readonly GroupLog _log = components.Log;
    private readonly DurabilityQueue _waiting = new(components.Wal, time);
    private HardState? _unsaved;

    /// <inheritdoc cref="DurabilityQueue.AwaitedSequence"/>
    public long? AwaitedSequence => _waiting.AwaitedSequence;

    /// <summary>Appends the data that Raft wants to be durable.</summary>
    public void Append(Ready ready)
    {
        _unsaved = ready.HardState ?? _unsaved;
        if (ready.Entries.Count > 0 || ready.MustSync)
        {
            long sequence = _log.Append(ready.Entries, _unsaved);
            _unsaved = null;
            LogPosition last = ready.Entries.Count > 0 ? new LogPosition(ready.Entries[^1].Index, ready.Entries[^1].Term) : default;
            _waiting.Add(sequence, last, ready.MessagesAfterPersist);
        }
        else if (ready.MessagesAfterPersist.Count > 0)
        {
            _waiting.Add(ready.MessagesAfterPersist);
        }
    }

    /// <summary>Removes the first append if it is durable.</summary>
    public bool TryTakeDurable(out DurableAppend durable) => _waiting.TryTake(out durable);

    /// <summary>Resets the log to a position at which the state is durable.</summary>
    public void Reset(LogPosition position) => _waiting.Add(_log.Reset(position), default, []);

    /// <summary>Writes the delayed term and commit index, because no entry may follow.</summary>
    public void Close()
    {
        if (_unsaved is { } hard)
        {
            _log.Append([], hard);
            _unsaved = null;
        }
    }
}
