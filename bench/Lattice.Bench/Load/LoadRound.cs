using System.Diagnostics;
using HdrHistogram;
using Lattice.Bench.Peers;

namespace Lattice.Bench.Load;

/// <summary>One process's share of a round.</summary>
internal sealed class LoadRound
{
    // A store that is this far behind an open loop does not bear its rate. Further requests count as errors.
    private const int MaxPending = 20_000;

    private readonly LongConcurrentHistogram _histogram = new(1, Latencies.LongestMicroseconds, 3);
    private readonly Requests _requests;
    private readonly CancellationToken _cancellation;
    private readonly long _measureFrom;
    private readonly long _until;
    private long _errors;

    private LoadRound(Requests requests, RoundTime time, CancellationToken cancellation)
    {
        (_requests, _cancellation) = (requests, cancellation);
        _measureFrom = Stopwatch.GetTimestamp() + (long)(time.WarmUp.TotalSeconds * Stopwatch.Frequency);
        _until = _measureFrom + (long)(time.Measured.TotalSeconds * Stopwatch.Frequency);
    }

    public static async Task<Latencies> RunAsync(IStoreClient store, Work work, RoundTime time, CancellationToken cancellation)
    {
        var round = new LoadRound(new Requests(store, work), time, cancellation);
        await Task.WhenAll(
            round._requests.ListBesideAsync(round.IsRunning, cancellation),
            work.Rate > 0
                ? Task.Factory.StartNew(
                    () => round.RunOpenLoop(work.Rate),
                    cancellation,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
                : Task.WhenAll(Enumerable.Range(0, work.Clients).Select(_ => Task.Run(round.RunClosedLoopAsync, cancellation)))
        );
        return Latencies.Of(round._histogram, round._errors);
    }

    private bool IsRunning() => Stopwatch.GetTimestamp() < _until && !_cancellation.IsCancellationRequested;

    /// <summary>A client that sends its next request when it gets a reply.</summary>
    private async Task RunClosedLoopAsync()
    {
        while (IsRunning())
        {
            long began = Stopwatch.GetTimestamp();
            bool succeeded = await TrySendAsync();

            // Counts calls by their end: if calls take about as long as the round, few would lie completely within it.
            Record(Stopwatch.GetTimestamp(), began, succeeded);
        }
    }

    /// <summary>
    /// Sends at a fixed rate, whatever the replies. Latencies count from the time at which a request was due, so a stall shows in all
    /// requests that it delays. They include up to a millisecond that this thread oversleeps.
    /// </summary>
    private void RunOpenLoop(int rate)
    {
        using var pending = new CountdownEvent(1);
        for (long due = Stopwatch.GetTimestamp(); IsRunning(); due += Stopwatch.Frequency / rate)
        {
            while (Stopwatch.GetTimestamp() < due)
            {
                Thread.Sleep(1);
            }

            pending.AddCount();
            _ = SendAsync(due);
        }

        pending.Signal();
        pending.Wait(CancellationToken.None);

        async Task SendAsync(long due)
        {
            try
            {
                Record(due, due, pending.CurrentCount < MaxPending && await TrySendAsync());
            }
            finally
            {
                pending.Signal();
            }
        }
    }

    private async Task<bool> TrySendAsync()
    {
        try
        {
            await _requests.SendAsync(_cancellation);
            return true;
        }
        catch (Exception) when (!_cancellation.IsCancellationRequested)
        {
            // Errors are counted and shown with the round.
            return false;
        }
    }

    private void Record(long at, long began, bool succeeded)
    {
        if (at < _measureFrom || at > _until)
        {
            return;
        }

        if (succeeded)
        {
            _histogram.RecordValue(Math.Clamp((long)Stopwatch.GetElapsedTime(began).TotalMicroseconds, 1, Latencies.LongestMicroseconds));
        }
        else
        {
            Interlocked.Increment(ref _errors);
        }
    }
}
