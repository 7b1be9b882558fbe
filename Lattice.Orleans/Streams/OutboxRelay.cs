using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Moves saved events to their queue, many in one transaction. That deletes their records and requires that they exist, so an event is
/// appended once, even if several silos move it.
/// </summary>
/// <remarks>
/// Events are moved in the order in which they are added. So the caller has to add the earlier events of a state first.
/// </remarks>
internal sealed partial class OutboxRelay(StreamQueueWriter writer, ILogger logger, CancellationToken stopped)
{
    // An event takes two operations, and the queue's writer allows a hundred.
    private const int MaxEventsPerMove = 48;
    private const int MaxBytesPerMove = 2 << 20;

    // From this backlog on, writes of states wait.
    private const int MaxWaitingEvents = 4 * MaxEventsPerMove;
    private const int MaxWaitingBytes = 8 * MaxBytesPerMove;

    // Lets the events of more writes share a transaction. Orleans polls a queue only every 100 ms.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly OrderedDictionary<string, SavedEvent> _waiting = new(StringComparer.Ordinal);
    private TaskCompletionSource _attemptEnded = NewSignal();
    private long _waitingBytes;

    // A move of more than MaxQueueLength events would be rejected even by an empty queue.
    private int _eventsPerMove = Math.Min(MaxEventsPerMove, writer.Options.MaxQueueLength);
    private bool _isMoving;

    // Why the last attempt has failed; null if it has not.
    private string? _failure;

    public StreamQueue Queue => writer.Queue;

    public TimeProvider Time => writer.Time;

    public SavedEvents Saved { get; } = new(writer.Queue.Saved);

    /// <summary>Adds events whose records are stored. One that waits already keeps its place.</summary>
    public void Add(IEnumerable<SavedEvent> events)
    {
        lock (_lock)
        {
            foreach (SavedEvent saved in events)
            {
                _waitingBytes += _waiting.TryAdd(NameOf(saved), saved) ? saved.Value.Length : 0;
            }

            if (_isMoving || _waiting.Count == 0)
            {
                return;
            }

            _isMoving = true;
        }

        // Independent of the grain, whose request context and trace must not cover other events.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(MoveAllAsync, stopped);
        }
    }

    /// <summary>Waits until the backlog is short enough for more events.</summary>
    /// <exception cref="LatticeOverloadedException">It is not, and events cannot be moved at present.</exception>
    public Task WaitForRoomAsync(CancellationToken cancellation) =>
        WaitUntilAsync(() => _waiting.Count < MaxWaitingEvents && _waitingBytes < MaxWaitingBytes, cancellation);

    /// <summary>Waits until all events are moved.</summary>
    /// <exception cref="LatticeOverloadedException">Events cannot be moved at present.</exception>
    public Task DrainAsync(CancellationToken cancellation) => WaitUntilAsync(() => _waiting.Count == 0, cancellation);

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static string NameOf(SavedEvent saved) => Encoding.Latin1.GetString(saved.Key.Span);

    private async Task WaitUntilAsync(Func<bool> isReached, CancellationToken cancellation)
    {
        while (true)
        {
            Task attempt;
            lock (_lock)
            {
                if (isReached())
                {
                    return;
                }

                if (_failure is not null || stopped.IsCancellationRequested)
                {
                    throw new LatticeOverloadedException(
                        $"{_waiting.Count} saved events wait for the stream queue '{Queue.Name}', so no more are stored. "
                            + (_failure ?? "The silo has stopped.")
                    );
                }

                attempt = _attemptEnded.Task;
            }

            await attempt.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task MoveAllAsync()
    {
        while (PauseBeforeNextMove() is { } pause)
        {
            await Task.Delay(pause, Time, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            SavedEvent[] batch = NextBatch();
            try
            {
                EndAttempt(await MoveAsync(batch).ConfigureAwait(false), failure: null);
            }
            catch (LatticeRequestException) when (batch.Length > 1)
            {
                // The cluster has lower limits for a command than the default ones.
                _eventsPerMove = batch.Length / 2;
            }
            catch (Exception e)
            {
                if (_failure is null)
                {
                    LogDelayed(Queue.Name, e.Message);
                }

                EndAttempt(gone: [], e.Message);
            }
        }
    }

    /// <summary>Null if there is no next move.</summary>
    private TimeSpan? PauseBeforeNextMove()
    {
        lock (_lock)
        {
            _isMoving = _waiting.Count > 0 && !stopped.IsCancellationRequested;
            return !_isMoving ? null
                : _failure is not null ? RetryPause
                : _waiting.Count < _eventsPerMove && _waitingBytes < MaxBytesPerMove ? Linger
                : TimeSpan.Zero;
        }
    }

    private SavedEvent[] NextBatch()
    {
        lock (_lock)
        {
            int bytes = 0;
            return
            [
                .. _waiting.Values.Take(_eventsPerMove).TakeWhile((next, i) => (bytes += next.Value.Length) <= MaxBytesPerMove || i == 0),
            ];
        }
    }

    /// <summary>Returns the events whose records are gone: all of them, or those that another attempt has moved before.</summary>
    private async Task<SavedEvent[]> MoveAsync(SavedEvent[] batch)
    {
        var removal = new Command(
            [.. batch.Select(saved => Condition.Exists(saved.Key))],
            [.. batch.Select(saved => Operation.Delete(saved.Key))]
        );
        CommandResult result = await writer.AppendAsync([.. batch.Select(saved => saved.Value)], removal).ConfigureAwait(false);
        return result.Status == CommandStatus.Done ? batch : [.. batch.Where((_, i) => !result.Held[i])];
    }

    private void EndAttempt(SavedEvent[] gone, string? failure)
    {
        lock (_lock)
        {
            foreach (SavedEvent saved in gone)
            {
                _waiting.Remove(NameOf(saved));
                _waitingBytes -= saved.Value.Length;
            }

            _failure = failure;
            _attemptEnded.SetResult();
            _attemptEnded = NewSignal();
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Events that were saved with states cannot be moved to the stream queue '{Queue}' yet. They stay stored, and the silo "
            + "keeps trying. {Reason}"
    )]
    private partial void LogDelayed(string queue, string reason);
}
