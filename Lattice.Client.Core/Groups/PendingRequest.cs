using System.Diagnostics;

namespace Lattice.Client.Core.Groups;

/// <summary>A queued request. Its caller waits for at most <see cref="LatticeClientOptions.RequestTimeout"/> from its arrival.</summary>
/// <param name="options">The client's options.</param>
/// <param name="began">
/// When the caller's call began, if this is not its first request. The last one may exceed the call's time by one attempt, so that it
/// usually ends with a known outcome.
/// </param>
internal abstract class PendingRequest<TResult>(LatticeClientOptions options, long? began = null) : IThreadPoolWorkItem
{
    // The call that carries the request ends at the same deadline with a more precise message. It gets time to report it.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(250);

    private readonly long _arrived = Math.Min(
        options.Runtime.NowMs,
        began + (long)options.AttemptTimeout.TotalMilliseconds ?? long.MaxValue
    );

    private readonly TaskCompletionSource<TResult> _done = new();
    private TResult? _result;
    private Exception? _failure;
    private bool _isCompleted;

    /// <summary>Trace context of the caller.</summary>
    public ActivityContext Caller { get; } = ClientActivity.Caller;

    /// <inheritdoc cref="UrgentCalls.IsActive"/>
    public bool IsUrgent { get; } = UrgentCalls.IsActive;

    /// <summary>Remaining time.</summary>
    public TimeSpan Left => options.RequestTimeout - TimeSpan.FromMilliseconds(options.Runtime.NowMs - _arrived);

    public CancellationToken Cancellation { get; init; }

    /// <summary>Ends a request that is not worth sending, and returns whether it has.</summary>
    /// <param name="request">The next request of a queue.</param>
    /// <param name="hasBacklog">Whether enough others wait to take its place. Under overload, all would be sent too late otherwise.</param>
    public static bool Drop(PendingRequest<TResult> request, bool hasBacklog) =>
        request.Cancellation.IsCancellationRequested || (hasBacklog && request.FailIfLate());

    public async Task<TResult> WaitAsync()
    {
        try
        {
            TimeSpan timeout = Left + Grace;
            return await _done.Task.WaitAsync(timeout > Grace ? timeout : Grace, options.Runtime.Time, Cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            throw new LatticeTimeoutException(
                $"The request was not answered within {options.RequestTimeout.TotalSeconds:0.#} s. "
                    + "A write may have been applied, or may still be.",
                e
            );
        }
    }

    /// <summary>
    /// Completes the request. The caller continues on another thread, because the loop that answers a batch must not run callers'
    /// code, except that of <see cref="UrgentCalls"/>. Callers continue in the order of their answers.
    /// </summary>
    public void Answer(TResult result) => Complete(result, null);

    /// <inheritdoc cref="Answer"/>
    public void Fail(Exception reason) => Complete(default, reason);

    void IThreadPoolWorkItem.Execute() =>
        _ = _failure is null ? _done.TrySetResult(_result!) : _done.TrySetException((_failure as LatticeException)?.Copy() ?? _failure);

    /// <summary>Fails the requests of a batch that a node has rejected, and returns the others.</summary>
    public static List<T> FailRejected<T>(List<T> batch, LatticeException rejection)
        where T : PendingRequest<TResult>
    {
        ILookup<bool, T> rejected = batch.Index().ToLookup(entry => rejection.Rejected!.Contains(entry.Index), entry => entry.Item);
        foreach (T request in rejected[true].Any() ? rejected[true] : batch)
        {
            request.Fail(rejection);
        }

        return rejected[true].Any() ? [.. rejected[false]] : [];
    }

    /// <summary>Fails the request if it timed out in the queue.</summary>
    public bool FailIfTimedOut()
    {
        if (Left > TimeSpan.Zero)
        {
            return false;
        }

        Fail(
            new LatticeUnavailableException(
                $"The request waited {options.RequestTimeout.TotalSeconds:0.#} s in this client's queue and was not sent. "
                    + "Nothing was done. The cluster is slow or does not answer: check 'lattice status'."
            )
        );
        return true;
    }

    private bool FailIfLate()
    {
        if (Left > options.RequestTimeout - options.LongestQueueing)
        {
            return false;
        }

        // A queue that still moves takes its requests before their time is over.
        if (!FailIfTimedOut())
        {
            Fail(new LatticeOverloadedException(BacklogMessage.Text));
        }

        return true;
    }

    // Only the call that carries the request completes it, so this needs no lock.
    private void Complete(TResult? result, Exception? failure)
    {
        if (!_isCompleted)
        {
            (_isCompleted, _result, _failure) = (true, result, failure);
            if (IsUrgent)
            {
                ((IThreadPoolWorkItem)this).Execute();
            }
            else
            {
                options.Runtime.Queue(this);
            }
        }
    }
}
