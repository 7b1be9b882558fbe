using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Microsoft.Extensions.Logging;

namespace Lattice.Orleans.Streams;

/// <summary>
/// Counts the events that the length of a queue does not show: dead letters, and those that are kept for absent subscribers. At a limit,
/// it closes the queue's gate for publishers. The owner of the queue does this in the background.
/// </summary>
internal sealed partial class QueueLimits(
    StreamQueue queue,
    LatticeStreamOptions options,
    TimeProvider time,
    ILogger logger,
    CancellationToken stopped
)
{
    private const int PausePerDuration = 20;

    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private Task _check = Task.CompletedTask;
    private bool _hasFailed;

    /// <summary>Starts a check, unless the last one or its pause still lasts.</summary>
    public void StartIfDue(ILatticeClient lattice, bool keepsEvents)
    {
        if (_check.IsCompleted)
        {
            _check = Task.Run(() => CheckAndPauseAsync(lattice, keepsEvents), stopped);
        }
    }

    private async Task CheckAndPauseAsync(ILatticeClient lattice, bool keepsEvents)
    {
        long began = time.GetTimestamp();
        try
        {
            await SetGateAsync(lattice, await FindExcessAsync(lattice, keepsEvents).ConfigureAwait(false)).ConfigureAwait(false);
            _hasFailed = false;
        }
        catch (Exception e)
        {
            if (!_hasFailed && !stopped.IsCancellationRequested)
            {
                LogFailed(queue.Name, e.Message);
            }

            _hasFailed = true;
        }

        TimeSpan pause = PausePerDuration * time.GetElapsedTime(began);
        await Task.Delay(pause < LongestPause ? pause : LongestPause, time, stopped).ConfigureAwait(false);
    }

    /// <summary>Returns why the queue takes no events; empty if it does.</summary>
    private async Task<string> FindExcessAsync(ILatticeClient lattice, bool keepsEvents)
    {
        if (await CountDeadLettersAsync(lattice).ConfigureAwait(false) >= options.MaxDeadLetters)
        {
            return $"It has reached its MaxDeadLetters of {options.MaxDeadLetters}. Correct the subscribers, and run 'lattice applications "
                + "redeliver', or 'lattice applications discard'.";
        }

        IAsyncEnumerable<ScannedRecord> events = lattice.ScanAsync(
            queue.Events,
            KeyRange.Prefix(queue.Events).To,
            keysOnly: true,
            cancellation: stopped
        );
        return keepsEvents && await events.Take(options.MaxQueueLength).CountAsync(stopped).ConfigureAwait(false) == options.MaxQueueLength
            ? $"With the events for absent subscribers, it has reached its MaxQueueLength of {options.MaxQueueLength}. Start their silos, "
                + "or run 'lattice applications forget-subscriber'."
            : "";
    }

    /// <summary>Also ends the expiry that version 0.5.0 gives to dead letters.</summary>
    private async Task<int> CountDeadLettersAsync(ILatticeClient lattice)
    {
        int count = 0;
        await foreach (ScannedRecord letter in new DeadLetters(lattice, queue).ListAsync(stopped).ConfigureAwait(false))
        {
            count++;
            if (letter.Record.ExpiresAt is not null)
            {
                await lattice
                    .ExecuteAsync(new Command([], [Operation.Expire(letter.Key, timeToLive: null)]), stopped)
                    .ConfigureAwait(false);
            }
        }

        return count;
    }

    private async Task SetGateAsync(ILatticeClient lattice, string excess)
    {
        if (excess == ((await lattice.GetAsync(queue.Gate, cancellation: stopped).ConfigureAwait(false))?.Text ?? ""))
        {
            return;
        }

        await lattice.PutAsync(queue.Gate, Encoding.UTF8.GetBytes(excess), cancellation: stopped).ConfigureAwait(false);
        if (excess.Length > 0)
        {
            LogFull(queue.Name, excess);
        }
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "The stream queue '{Queue}' takes no more events. {Reason}")]
    private partial void LogFull(string queue, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The limits of the stream queue '{Queue}' cannot be checked at present. {Reason}")]
    private partial void LogFailed(string queue, string reason);
}
