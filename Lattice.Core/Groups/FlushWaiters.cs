using Lattice.Core.Log;
using Lattice.Core.Replication;
using Lattice.Core.Threading;

namespace Lattice.Core.Groups;

/// <summary>The replicas that wait for a flush of the log, so that a flush costs nothing for the others. Thread-safe.</summary>
internal sealed class FlushWaiters(WriteAheadLog log)
{
    private readonly Lock _gate = new();
    private readonly PriorityQueue<Replica, long> _waiting = new();

    public void Add(Replica replica, long sequence)
    {
        lock (_gate)
        {
            if (sequence > log.DurableSequence)
            {
                _waiting.Enqueue(replica, sequence);
                return;
            }
        }

        replica.Schedule();
    }

    /// <summary>Schedules the replicas whose appends are durable.</summary>
    public void Release()
    {
        using WakeBatch wakes = WakeBatch.Begin();
        while (TakeDurable() is { } replica)
        {
            replica.Schedule();
        }
    }

    private Replica? TakeDurable()
    {
        lock (_gate)
        {
            return _waiting.TryPeek(out _, out long sequence) && sequence <= log.DurableSequence ? _waiting.Dequeue() : null;
        }
    }
}
