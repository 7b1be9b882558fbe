namespace Lattice.Protocol.Threading;

/// <summary>
/// Paces a poll or the attempts of a request until a timeout, which may be infinite. A pause is a sixteenth of the time so far, between
/// 20 and 250 ms: a short wait ends promptly, and a long one costs little. Waits throw if they are cancelled.
/// </summary>
internal readonly struct RetryTimer(TimeProvider time, TimeSpan timeout, CancellationToken cancellation = default)
{
    private readonly long _began = time.GetTimestamp();

    public TimeSpan Elapsed => time.GetElapsedTime(_began);

    /// <summary>Rounded up to milliseconds, because a shorter timer fires at once.</summary>
    public TimeSpan Left =>
        timeout == Timeout.InfiniteTimeSpan
            ? TimeSpan.FromDays(1)
            : TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((timeout - Elapsed).TotalMilliseconds)));

    public bool IsOver => Left == TimeSpan.Zero;

    /// <summary>Pauses before the next attempt. Returns false if the time is over.</summary>
    /// <param name="wake">Ends the pause early.</param>
    public async ValueTask<bool> NextAsync(Task? wake = null)
    {
        TimeSpan pause = TimeSpan.FromMilliseconds(Math.Clamp((long)Elapsed.TotalMilliseconds / 16, 20, 250));

        // A shared task that never ends would keep its waiters in memory if their clock is abandoned, as in a simulation.
        await WaitAsync(wake ?? new TaskCompletionSource().Task, pause < Left ? pause : Left).ConfigureAwait(false);
        return !IsOver;
    }

    /// <summary>Waits for a task, by default until the time is over. Returns whether it has succeeded.</summary>
    public async ValueTask<bool> WaitAsync(Task task, TimeSpan? longest = null)
    {
        bool hasSucceeded = await task.WaitAtMostAsync(longest ?? Left, time, cancellation).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        return hasSucceeded;
    }
}
