using System.Globalization;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Appends events to a queue. The events of one process that wait at the same time are appended by one command, which also sets the
/// number of the last event. It is conditional on that number, so concurrent publishers cannot reorder or skip events.
/// </summary>
internal sealed class StreamQueueWriter(StreamQueue queue, LatticeStreamOptions options, ProviderClients clients)
{
    // Below the default limits of a cluster: 128 operations and 4 MiB.
    private const int MaxEvents = 100;
    private const int MaxBytes = 3 << 20;

    // Events of this process that wait for the command before them.
    private const int MaxWaiting = 10_000;

    private readonly Queue<Waiting> _waiting = new();
    private bool _isSending;

    // The last event, as this process knows it.
    private LatticeRecord? _last;
    private long _delivered;

    /// <summary>Appends an event. The task ends when the event is stored.</summary>
    /// <exception cref="LatticeOverloadedException">The queue is full. The event is not stored.</exception>
    /// <exception cref="LatticeException">The event may not be stored, see the client's documentation.</exception>
    public Task AppendAsync(ReadOnlyMemory<byte> value, TimeSpan timeToLive)
    {
        var waiting = new Waiting(value, timeToLive);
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
        try
        {
            await AppendAsync(batch).ConfigureAwait(false);
            batch.ForEach(waiting => waiting.Stored.SetResult());
        }
        catch (LatticeRequestException) when (batch.Count > 1)
        {
            // One event is too large. The others are stored.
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

    private List<Waiting> Take()
    {
        var batch = new List<Waiting>();
        int bytes = 0;
        lock (_waiting)
        {
            while (
                batch.Count < MaxEvents
                && _waiting.TryPeek(out Waiting? next)
                && (batch.Count == 0 || bytes + next.Value.Length <= MaxBytes)
            )
            {
                batch.Add(_waiting.Dequeue());
                bytes += next.Value.Length;
            }

            _isSending = batch.Count > 0;
        }

        return batch;
    }

    private async Task AppendAsync(List<Waiting> batch)
    {
        ILatticeClient lattice = await clients.GetAsync(options).ConfigureAwait(false);
        while (true)
        {
            long last = StreamQueue.NumberOf(_last);
            if (last + batch.Count - _delivered > options.MaxQueueLength)
            {
                await CheckLengthAsync(lattice, last + batch.Count).ConfigureAwait(false);
            }

            byte[] number = StreamQueue.EncodeNumber(last + batch.Count);
            CommandResult result = await lattice
                .ExecuteAsync(
                    new Command(
                        [StreamQueue.IsUnchanged(queue.Last, _last)],
                        [
                            Operation.Put(queue.Last, number),
                            .. batch.Select((waiting, i) => Operation.Put(queue.KeyOf(last + 1 + i), waiting.Value, waiting.TimeToLive)),
                        ]
                    )
                )
                .ConfigureAwait(false);
            if (result.Status == CommandStatus.Done)
            {
                _last = new LatticeRecord(number, result.Revision, ExpiresAt: null);
                return;
            }

            // Another process has appended events.
            _last = result.Records[0];
        }
    }

    private async Task CheckLengthAsync(ILatticeClient lattice, long last)
    {
        _delivered = StreamQueue.NumberOf(await lattice.GetAsync(queue.Delivered).ConfigureAwait(false));
        if (last - _delivered > options.MaxQueueLength)
        {
            throw new LatticeOverloadedException(
                string.Create(CultureInfo.InvariantCulture, $"The stream queue '{queue.Name}' is full: {options.MaxQueueLength} events ")
                    + "are not delivered yet. The event is not stored. Check that silos with this stream provider run and that their "
                    + "consumers keep up, or increase MaxQueueLength."
            );
        }
    }

    private sealed record Waiting(ReadOnlyMemory<byte> Value, TimeSpan TimeToLive)
    {
        public TaskCompletionSource Stored { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
