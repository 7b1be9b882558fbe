using System.Diagnostics;
using HdrHistogram;
using Lattice.Client;

namespace Lattice.Cli.Benchmark;

/// <summary>A concurrent caller of the benchmark, with one request in flight and its own histograms.</summary>
internal sealed class BenchmarkCaller
{
    private const long LongestUs = 120_000_000;
    private const int Digits = 3;

    private static readonly TimeSpan ErrorPause = TimeSpan.FromMilliseconds(10);

    private readonly LatticeClient _client;
    private readonly BenchmarkKeys _keys;
    private readonly BenchmarkOptions _options;
    private readonly Random _random;
    private readonly byte[] _value;
    private long _completed;

    public BenchmarkCaller(LatticeClient client, BenchmarkKeys keys, BenchmarkOptions options, int seed)
    {
        _client = client;
        _keys = keys;
        _options = options;
        _random = new Random(seed);
        _value = new byte[options.ValueSize];
        _random.NextBytes(_value);
    }

    /// <summary>Latencies of writes in microseconds.</summary>
    public LongHistogram Writes { get; } = new(LongestUs, Digits);

    /// <summary>Latencies of reads in microseconds.</summary>
    public LongHistogram Reads { get; } = new(LongestUs, Digits);

    /// <summary>Errors by exception type.</summary>
    public Dictionary<string, long> Errors { get; } = new(StringComparer.Ordinal);

    /// <summary>Completed operations including the warm-up, for the progress display.</summary>
    public long Completed => Volatile.Read(ref _completed);

    /// <summary>
    /// Sends requests until cancelled. Operations that start before <paramref name="measureFrom"/> are warm-up and not recorded.
    /// </summary>
    /// <exception cref="LatticeAccessException">The cluster rejects this client, for example after its token was revoked.</exception>
    public async Task RunAsync(long measureFrom, CancellationToken until)
    {
        while (!until.IsCancellationRequested)
        {
            bool read = _options.ReadRatio > 0 && _random.NextDouble() < _options.ReadRatio;
            byte[] key = _keys.Pick(_random);
            long start = Stopwatch.GetTimestamp();
            try
            {
                await (read ? ReadAsync(key) : WriteAsync(key));
            }
            catch (Exception e) when (e is LatticeException and not LatticeAccessException or TimeoutException)
            {
                if (start >= measureFrom)
                {
                    Errors[e.GetType().Name] = Errors.GetValueOrDefault(e.GetType().Name) + 1;
                }

                await Task.Delay(ErrorPause, CancellationToken.None);
                continue;
            }

            Volatile.Write(ref _completed, _completed + 1);
            if (start >= measureFrom && !until.IsCancellationRequested)
            {
                long us = (long)Stopwatch.GetElapsedTime(start).TotalMicroseconds;
                (read ? Reads : Writes).RecordValue(Math.Clamp(us, 1, LongestUs));
            }
        }
    }

    private async Task WriteAsync(byte[] key) => await _client.PutAsync(key, _value);

    private async Task ReadAsync(byte[] key) => await _client.GetAsync(key);
}
