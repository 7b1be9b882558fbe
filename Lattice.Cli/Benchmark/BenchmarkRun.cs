using System.Diagnostics;
using System.Globalization;
using HdrHistogram;
using Lattice.Client;

namespace Lattice.Cli.Benchmark;

/// <summary>
/// A closed-loop benchmark: each caller waits for its answer before it sends the next request. All callers share one client, as
/// in an application. The first second is warm-up and not measured.
/// </summary>
internal sealed class BenchmarkRun(LatticeClient client, BenchmarkOptions options, BenchmarkProgress progress)
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CleanUpTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether some records could not be deleted.</summary>
    public bool HasLeftoverRecords { get; private set; }

    /// <summary>Runs the benchmark. If it is cancelled, it returns the results so far.</summary>
    /// <exception cref="LatticeAccessException">The cluster rejects this client, for example after its token was revoked.</exception>
    public async Task<BenchmarkReport> RunAsync(CancellationToken cancellation)
    {
        var keys = new BenchmarkKeys(string.Create(CultureInfo.InvariantCulture, $"{Environment.ProcessId}-{Stopwatch.GetTimestamp():x}"));
        try
        {
            if (options.ReadRatio > 0)
            {
                await progress.WriteLineAsync("writing the records to read");
                await keys.FillAsync(client, options.ValueSize, cancellation);
            }

            return await MeasureAsync(keys, cancellation);
        }
        finally
        {
            await CleanUpAsync(keys);
        }
    }

    private async Task<BenchmarkReport> MeasureAsync(BenchmarkKeys keys, CancellationToken cancellation)
    {
        long measureFrom = Stopwatch.GetTimestamp() + (long)(WarmUp.TotalSeconds * Stopwatch.Frequency);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<BenchmarkCaller> callers =
        [
            .. Enumerable.Range(0, options.Clients).Select(i => new BenchmarkCaller(client, keys, options, i + 1)),
        ];
        end.CancelAfter(WarmUp + options.Duration);
        Task running = Task.WhenAll(callers.Select(c => Task.Run(() => CallAsync(c, measureFrom, end), CancellationToken.None)));
        await progress.ShowAsync(WarmUp, options.Duration, () => callers.Sum(c => c.Completed), end.Token);
        double seconds = Math.Max(0.001, Stopwatch.GetElapsedTime(measureFrom).TotalSeconds);
        await running;
        return Report(callers, seconds);
    }

    private static async Task CallAsync(BenchmarkCaller caller, long measureFrom, CancellationTokenSource end)
    {
        try
        {
            await caller.RunAsync(measureFrom, end.Token);
        }
        catch (LatticeAccessException)
        {
            // The cluster rejects the token, so all other callers fail too.
            await end.CancelAsync();
            throw;
        }
    }

    private BenchmarkReport Report(List<BenchmarkCaller> callers, double seconds)
    {
        LongHistogram writes = callers[0].Writes;
        LongHistogram reads = callers[0].Reads;
        foreach (BenchmarkCaller caller in callers.Skip(1))
        {
            writes.Add(caller.Writes);
            reads.Add(caller.Reads);
        }

        SortedDictionary<string, long> errors = new(StringComparer.Ordinal);
        foreach ((string kind, long count) in callers.SelectMany(c => c.Errors))
        {
            errors[kind] = errors.GetValueOrDefault(kind) + count;
        }

        long operations = writes.TotalCount + reads.TotalCount;
        return new BenchmarkReport
        {
            Seconds = Math.Round(seconds, 3),
            Clients = options.Clients,
            ValueSize = options.ValueSize,
            ReadRatio = options.ReadRatio,
            Operations = operations,
            OperationsPerSecond = Math.Round(operations / seconds, 1),
            Writes = LatencyReport.Of(writes),
            Reads = LatencyReport.Of(reads),
            Errors = errors.Values.Sum(),
            ErrorKinds = errors,
        };
    }

    private async Task CleanUpAsync(BenchmarkKeys keys)
    {
        using var deadline = new CancellationTokenSource(CleanUpTimeout);
        try
        {
            await keys.RemoveAsync(client, deadline.Token);
        }
        catch (Exception e) when (e is LatticeException or TimeoutException or OperationCanceledException)
        {
            HasLeftoverRecords = true;
            await progress.WriteLineAsync(
                $"lattice: Some records of this run could not be deleted: {e.Message} When the cluster accepts writes "
                    + $"of this user again, delete them with 'lattice delete --prefix {keys.Prefix}'."
            );
        }
    }
}
