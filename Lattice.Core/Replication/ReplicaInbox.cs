using System.Collections.Concurrent;
using System.Diagnostics;
using Lattice.Core.Commands;
using Lattice.Core.Consensus;

namespace Lattice.Core.Replication;

internal enum ReplicaInputKind : byte
{
    Message,
    Write,
    Query,
    LocalQuery,
    Command,
}

/// <summary>Input of a replica's loop. The kind determines which fields are set.</summary>
internal readonly record struct ReplicaInput(
    ReplicaInputKind Kind,
    Message? Message,
    ReadOnlyMemory<byte> Payload,
    Action<Outcome>? Completed,
    Action<ReplicaLoop>? Command,
    Activity? Caller = null
);

/// <summary>
/// Bounded input queue of a replica's loop. Any thread may add. Each kind has its own limit, so that a flood of requests does not
/// displace Raft's messages.
/// </summary>
internal sealed class ReplicaInbox(ReplicaSettings settings, ByteBudget? writesOfNode = null)
{
    private readonly ConcurrentQueue<ReplicaInput> _queue = new();
    private int _messages;
    private int _writes;
    private long _writeBytes;
    private int _queries;
    private long _droppedMessages;
    private long _refusedWrites;
    private long _clientBatches;

    /// <summary>Messages dropped since the start because the inbox was full.</summary>
    public long DroppedMessages => Interlocked.Read(ref _droppedMessages);

    /// <summary>Writes without a response yet.</summary>
    public int PendingWrites => Volatile.Read(ref _writes);

    /// <summary>Queries without a response yet.</summary>
    public int PendingQueries => Volatile.Read(ref _queries);

    /// <summary>Writes rejected since the start because the inbox was full.</summary>
    public long RefusedWrites => Interlocked.Read(ref _refusedWrites);

    /// <summary>Batches of clients since the start, without those that wait for changes.</summary>
    public long ClientBatches => Interlocked.Read(ref _clientBatches);

    public bool TryPutMessage(Message message)
    {
        if (Interlocked.Increment(ref _messages) > settings.MaxWaitingMessages)
        {
            Interlocked.Decrement(ref _messages);
            Interlocked.Increment(ref _droppedMessages);
            return false;
        }

        _queue.Enqueue(new ReplicaInput(ReplicaInputKind.Message, message, default, null, null));
        return true;
    }

    public bool TryPutWrite(ReadOnlyMemory<byte> batch, Action<Outcome> completed, Activity? caller)
    {
        if (
            Interlocked.Increment(ref _writes) > settings.MaxWaitingWrites
            || Interlocked.Read(ref _writeBytes) + batch.Length > settings.MaxWaitingWriteBytes
            || writesOfNode?.TryTake(batch.Length, Interlocked.Read(ref _writeBytes)) == false
        )
        {
            Interlocked.Decrement(ref _writes);
            Interlocked.Increment(ref _refusedWrites);
            return false;
        }

        Interlocked.Add(ref _writeBytes, batch.Length);
        Interlocked.Add(ref _clientBatches, RequestCount.IsInternal(batch.Span) ? 0 : 1);
        _queue.Enqueue(new ReplicaInput(ReplicaInputKind.Write, null, batch, completed, null, caller));
        return true;
    }

    public bool TryPutQuery(ReadOnlyMemory<byte> batch, bool linearizable, Action<Outcome> completed)
    {
        if (Interlocked.Increment(ref _queries) > settings.MaxWaitingQueries)
        {
            Interlocked.Decrement(ref _queries);
            return false;
        }

        Interlocked.Add(ref _clientBatches, RequestCount.IsLongPoll(batch.Span) ? 0 : 1);
        _queue.Enqueue(new ReplicaInput(linearizable ? ReplicaInputKind.Query : ReplicaInputKind.LocalQuery, null, batch, completed, null));
        return true;
    }

    /// <summary>Adds an action for the loop. Unbounded, since only the node itself calls it, and rarely.</summary>
    public void PutCommand(Action<ReplicaLoop> command) =>
        _queue.Enqueue(new ReplicaInput(ReplicaInputKind.Command, null, default, null, command));

    public bool TryTake(out ReplicaInput input)
    {
        if (!_queue.TryDequeue(out input))
        {
            return false;
        }

        if (input.Kind == ReplicaInputKind.Message)
        {
            Interlocked.Decrement(ref _messages);
        }

        return true;
    }

    /// <summary>Releases the capacity of a completed write.</summary>
    public void WriteDone(int bytes)
    {
        Interlocked.Decrement(ref _writes);
        WriteShortened(bytes);
    }

    /// <summary>Releases bytes that a write no longer has.</summary>
    public void WriteShortened(int bytes)
    {
        Interlocked.Add(ref _writeBytes, -bytes);
        writesOfNode?.Return(bytes);
    }

    /// <summary>Releases the capacity of a completed query.</summary>
    public void QueryDone() => Interlocked.Decrement(ref _queries);
}
