using System.Diagnostics;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Classes;
using Lattice.Orleans.Json;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Appends events to a queue. The events of one process that wait at the same time are appended by one command, which also sets the
/// number of the last event. It is conditional on that number, so concurrent publishers cannot reorder or skip events.
/// Events may come with a command, such as the write of a state, which becomes a part of that one.
/// </summary>
/// <param name="queue">Keys of the queue.</param>
/// <param name="queues">Number of queues in the plan that has chosen this one for the events; null: they are stored with any plan.</param>
/// <param name="layout">Has the present plan.</param>
/// <param name="registry">Gets the classes of the events. That happens in their turn, so that they keep their order.</param>
internal sealed class StreamQueueWriter(StreamQueue queue, int? queues, QueueLayout layout, ClassRegistry registry)
{
    // Below the default limits of a cluster: 128 operations and 4 MiB.
    private const int MaxOperations = 100;
    private const int MaxBytes = 3 << 20;

    // Events of this process that wait for the command before them.
    private const int MaxWaiting = 10_000;

    private static readonly Command Nothing = new([], []);

    private readonly Queue<Waiting> _waiting = new();
    private bool _isSending;

    // The last event, as this process knows it.
    private LatticeRecord? _last;
    private long _delivered;

    // The layout was read after this record.
    private LatticeRecord? _gate;

    public StreamQueue Queue => queue;

    public LatticeStreamOptions Options => layout.Options;

    public TimeProvider Time => layout.Time;

    /// <summary>Appends events and executes a command, if its conditions hold. Returns its result, without those of operations.</summary>
    /// <exception cref="LatticeOverloadedException">The queue is full. Nothing is stored.</exception>
    /// <exception cref="OutdatedPlanException">The events belong to another queue now. Nothing is stored.</exception>
    /// <exception cref="UndeclaredChangeException">One of their classes does not fit its former versions. Nothing is stored.</exception>
    /// <exception cref="LatticeException">The events may not be stored, see the client's documentation.</exception>
    public Task<CommandResult> AppendAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> events,
        Command? command = null,
        IReadOnlyCollection<OwnClass>? classes = null
    )
    {
        var waiting = new Waiting(events, command ?? Nothing) { Classes = classes ?? [] };
        lock (_waiting)
        {
            if (_waiting.Count == MaxWaiting)
            {
                throw new LatticeOverloadedException(
                    $"{MaxWaiting} events wait in this process for the stream queue '{queue.Name}'. The event is not stored. "
                        + "Await each publication, or publish less."
                );
            }

            _waiting.Enqueue(waiting);
            if (_isSending)
            {
                return waiting.Stored.Task;
            }

            _isSending = true;
        }

        // Independent of the publisher, whose request context and trace must not cover other events.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(SendAsync);
        }

        return waiting.Stored.Task;
    }

    /// <summary>Appends waiting events until there are none. Each publisher gets the exception of its event.</summary>
    private async Task SendAsync()
    {
        while (Take() is { Count: > 0 } batch)
        {
            await SendAsync(batch).ConfigureAwait(false);
        }
    }

    private async Task SendAsync(List<Waiting> batch)
    {
        // The loop is background work, which makes no spans. The batch belongs to the trace of its first caller.
        Activity.Current = batch.Find(waiting => waiting.Caller is { IsStopped: false })?.Caller;
        try
        {
            foreach (Waiting waiting in batch)
            {
                await registry.RequirePublishableAsync(waiting.Classes, CancellationToken.None).ConfigureAwait(false);
            }

            await AppendAsync(batch).ConfigureAwait(false);
        }
        catch (Exception e) when (e is LatticeRequestException or UndeclaredChangeException && batch.Count > 1)
        {
            // One event is too large, or its class has changed. The others are stored.
            foreach (Waiting waiting in batch)
            {
                await SendAsync([waiting]).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            batch.ForEach(waiting => waiting.Stored.SetException(e));
        }
    }

    /// <summary>Commands with a common key are in different batches: the conditions of one have to see the writes of the other.</summary>
    private List<Waiting> Take()
    {
        var batch = new List<Waiting>();
        var keys = new HashSet<int>();
        (int bytes, int operations) = (0, 0);
        lock (_waiting)
        {
            while (_waiting.TryPeek(out Waiting? next))
            {
                (bytes, operations) = (bytes + next.Bytes, operations + next.Operations);
                if (batch.Count > 0 && (bytes > MaxBytes || operations > MaxOperations || keys.Overlaps(next.KeyHashes)))
                {
                    break;
                }

                keys.UnionWith(next.KeyHashes);
                batch.Add(_waiting.Dequeue());
            }

            _isSending = batch.Count > 0;
        }

        return batch;
    }

    /// <summary>Removes each one from the batch when it has its result.</summary>
    private async Task AppendAsync(List<Waiting> batch)
    {
        ILatticeClient lattice = await layout.ConnectAsync().ConfigureAwait(false);
        while (batch.Count > 0)
        {
            await RequireOpenAsync(lattice).ConfigureAwait(false);
            Command append = await PrepareAsync(lattice, _last, [.. batch.SelectMany(waiting => waiting.Events)]).ConfigureAwait(false);
            CommandResult result = await lattice
                .ExecuteAsync(
                    new Command(
                        [
                            .. append.Conditions,
                            StreamQueue.IsUnchanged(queue.Gate, _gate),
                            .. batch.SelectMany(waiting => waiting.Command.Conditions),
                        ],
                        [.. append.Operations, .. batch.SelectMany(waiting => waiting.Command.Operations)]
                    )
                )
                .ConfigureAwait(false);
            bool isDone = result.Status == CommandStatus.Done;

            // Another process may have appended events.
            _last = isDone ? new LatticeRecord(append.Operations[0].Value, result.Revision, ExpiresAt: null) : result.Records[0];
            int gate = append.Conditions.Count;
            int first = gate + 1;
            foreach (Waiting waiting in batch)
            {
                var own = new Range(first, first += waiting.Command.Conditions.Count);
                if (isDone || result.Held.Take(own).Contains(false))
                {
                    waiting.Stored.SetResult(
                        isDone ? result : result with { Held = [.. result.Held.Take(own)], Records = [.. result.Records.Take(own)] }
                    );
                }
            }

            batch.RemoveAll(waiting => waiting.Stored.Task.IsCompleted);
            if (!isDone)
            {
                await NoteGateAsync(result.Records[gate]).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns the command that appends events, for a write that another writer sends.</summary>
    /// <exception cref="LatticeOverloadedException">The queue is full.</exception>
    public async Task<Command> PrepareAsync(
        ILatticeClient lattice,
        IReadOnlyList<ReadOnlyMemory<byte>> events,
        CancellationToken cancellation
    )
    {
        LatticeRecord?[] end = await Task.WhenAll(
                lattice.GetAsync(queue.Last, cancellation: cancellation),
                lattice.GetAsync(queue.Gate, cancellation: cancellation)
            )
            .ConfigureAwait(false);
        ThrowIfClosed(gate: end[1]);
        return await PrepareAsync(lattice, last: end[0], events).ConfigureAwait(false);
    }

    private async ValueTask RequireOpenAsync(ILatticeClient lattice)
    {
        if (_gate is { Value.IsEmpty: false })
        {
            await NoteGateAsync(await lattice.GetAsync(queue.Gate).ConfigureAwait(false)).ConfigureAwait(false);
        }

        if (
            queues is not null
            && await layout.GetAsync(CancellationToken.None).ConfigureAwait(false) is var present
            && (present.Change is not null || present.Plan.Queues != queues)
        )
        {
            throw new OutdatedPlanException(layout.Provider);
        }

        ThrowIfClosed(_gate);
    }

    private async ValueTask NoteGateAsync(LatticeRecord? gate)
    {
        if (gate?.Revision != _gate?.Revision)
        {
            await layout.GetAsync(TimeSpan.Zero, CancellationToken.None).ConfigureAwait(false);
            _gate = gate;
        }
    }

    private void ThrowIfClosed(LatticeRecord? gate)
    {
        if (gate is { Value.IsEmpty: false })
        {
            throw new LatticeOverloadedException(
                $"The stream queue '{queue.Name}' takes no more events, so nothing is stored. {gate.Text}"
            );
        }
    }

    /// <summary>Returns the command that appends events after the last one.</summary>
    private async ValueTask<Command> PrepareAsync(ILatticeClient lattice, LatticeRecord? last, IReadOnlyList<ReadOnlyMemory<byte>> events)
    {
        long number = StreamQueue.NumberOf(last);
        if (number + events.Count - Volatile.Read(ref _delivered) > Options.MaxQueueLength)
        {
            await CheckLengthAsync(lattice, number, events.Count).ConfigureAwait(false);
        }

        return new Command(
            [StreamQueue.IsUnchanged(queue.Last, last)],
            [
                Operation.Put(queue.Last, StreamQueue.EncodeNumber(number + events.Count)),
                .. events.Select((value, i) => Operation.Put(queue.KeyOf(number + 1 + i), value, Options.TimeToLive)),
            ]
        );
    }

    private async Task CheckLengthAsync(ILatticeClient lattice, long last, int added)
    {
        _delivered = StreamQueue.NumberOf(await lattice.GetAsync(queue.Delivered).ConfigureAwait(false));
        long length = last - _delivered;
        if (length + added > Options.MaxQueueLength)
        {
            throw new LatticeOverloadedException(
                $"The stream queue '{queue.Name}' is full: {length} events are not delivered yet, and {added} more would exceed its "
                    + $"MaxQueueLength of {Options.MaxQueueLength}. Nothing is stored. Check that silos with this stream provider run and "
                    + "that their consumers keep up, or increase MaxQueueLength."
            );
        }
    }

    private sealed record Waiting(IReadOnlyList<ReadOnlyMemory<byte>> Events, Command Command)
    {
        public required IReadOnlyCollection<OwnClass> Classes { get; init; }

        public TaskCompletionSource<CommandResult> Stored { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Activity? Caller { get; } = Activity.Current;

        public int Bytes { get; } = Events.Sum(value => value.Length) + Command.Operations.Sum(operation => operation.Value.Length);

        public int Operations => Math.Max(Events.Count + Command.Operations.Count, Command.Conditions.Count);

        public int[] KeyHashes { get; } =
        [.. Command.Conditions.Select(c => HashOf(c.Key)), .. Command.Operations.Select(o => HashOf(o.Key))];

        private static int HashOf(ReadOnlyMemory<byte> key)
        {
            var hash = new HashCode();
            hash.AddBytes(key.Span);
            return hash.ToHashCode();
        }
    }
}
