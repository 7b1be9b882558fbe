namespace Lattice.Client.Core.Applications;

/// <summary>Runs one piece of work at a time, with a pause after each that grows with its duration. Thread-safe.</summary>
internal sealed class PacedWork(TimeProvider time, TimeSpan shortestPause, int pausePerDuration)
{
    private readonly Lock _gate = new();
    private Task<(long At, TimeSpan Pause)>? _run;

    /// <summary>Returns the run that is under way, or the last one. The work returns whether it has succeeded.</summary>
    public Task RunIfDueAsync(Func<Task<bool>> work)
    {
        lock (_gate)
        {
            if (_run is null || (_run.IsCompleted && time.GetElapsedTime(_run.Result.At) > _run.Result.Pause))
            {
                _run = Task.Run(() => RunAsync(work));
            }

            return _run;
        }
    }

    private async Task<(long, TimeSpan)> RunAsync(Func<Task<bool>> work)
    {
        long began = time.GetTimestamp();

        // A run that has waited for an unavailable cluster has cost nothing.
        TimeSpan pause = await work() ? pausePerDuration * time.GetElapsedTime(began) : TimeSpan.Zero;
        return (time.GetTimestamp(), pause > shortestPause ? pause : shortestPause);
    }
}
