namespace Lattice.Node.Standby;

/// <summary>Repeats a check beside the replay, which must not wait for it. Only the replay's loop calls it.</summary>
/// <param name="begin">Begins a round. Its result is what is wrong; null if nothing is.</param>
/// <param name="pause">Time between two rounds that pass.</param>
/// <param name="retry">Time after a round that has found something.</param>
internal sealed class BackgroundCheck(Func<CancellationToken, Task<string?>> begin, TimeSpan pause, TimeSpan retry, TimeProvider time)
{
    private (Task<string?> Result, CancellationTokenSource Stop)? _round;
    private long? _endedAt;

    public bool HasResult { get; private set; }

    public string? Finding { get; private set; }

    public bool IsRunning => _round is not null;

    /// <summary>Whether the next call begins a round.</summary>
    public bool IsDue => _round is null && (_endedAt is not { } at || time.GetElapsedTime(at) >= (Finding is null ? pause : retry));

    /// <summary>Takes the result of a round that has ended, and begins the next one when it is due.</summary>
    public async Task ContinueAsync()
    {
        if (_round is { Result.IsCompleted: true } ended)
        {
            ended.Stop.Dispose();
            (_round, _endedAt) = (null, time.GetTimestamp());
            (Finding, HasResult) = (await ended.Result, true);
        }

        if (IsDue)
        {
            var stop = new CancellationTokenSource();
            _round = (begin(stop.Token), stop);
        }
    }

    /// <summary>Begins anew, because the last result no longer says anything.</summary>
    public Task ResetAsync()
    {
        (Finding, HasResult) = (null, false);
        return StopAsync();
    }

    /// <summary>Ends the present round without a result. The next one is due at once.</summary>
    public async Task StopAsync()
    {
        _endedAt = null;
        if (_round is { } running)
        {
            _round = null;
            await running.Stop.CancelAsync();
            await ((Task)running.Result).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            running.Stop.Dispose();
        }
    }
}
