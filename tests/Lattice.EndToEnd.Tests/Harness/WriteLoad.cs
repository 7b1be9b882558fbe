using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Lattice.EndToEnd.Tests.Harness;

/// <summary>
/// Concurrent writers that record the acknowledged writes. Each one writes its own records, increments its own counter by
/// compare-and-set and increments shared counters by transactions. Afterwards every acknowledged write must exist, and every
/// increment must count exactly once.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="writers">Number of concurrent writers.</param>
/// <param name="name">Prefix of its keys, to distinguish consecutive loads.</param>
/// <param name="pace">Pause of a writer after three writes.</param>
internal sealed class WriteLoad(ITestStore store, int writers, string name = "", TimeSpan pace = default) : IAsyncDisposable
{
    /// <summary>A pace that leaves most of the processor to other tests.</summary>
    public static readonly TimeSpan Light = TimeSpan.FromMilliseconds(50);

    private const int SharedCounters = 8;

    private readonly ConcurrentDictionary<string, string> _acknowledged = new(StringComparer.Ordinal);
    private readonly ConcurrentBag<Exception> _failures = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly long[] _ownCounters = new long[writers];
    private readonly long[] _sharedIncrements = new long[SharedCounters];
    private readonly List<Task> _tasks = [];
    private long _lastAcknowledged = Stopwatch.GetTimestamp();
    private long _count;
    private long _longestGap;
    private long _longestPut;

    /// <summary>Number of acknowledged writes.</summary>
    public long Acknowledged => Interlocked.Read(ref _count);

    /// <summary>Longest time without an acknowledgement since the last <see cref="ResetGap"/>.</summary>
    public TimeSpan LongestGap =>
        Stopwatch.GetElapsedTime(
            0,
            Math.Max(Interlocked.Read(ref _longestGap), Stopwatch.GetTimestamp() - Interlocked.Read(ref _lastAcknowledged))
        );

    /// <summary>Longest put since the last <see cref="ResetGap"/>. It also shows a pause that affects only some slots.</summary>
    public TimeSpan LongestPut => Stopwatch.GetElapsedTime(0, Interlocked.Read(ref _longestPut));

    public void ResetGap()
    {
        Interlocked.Exchange(ref _longestGap, 0);
        Interlocked.Exchange(ref _longestPut, 0);
    }

    public void Start()
    {
        for (int i = 0; i < writers; i++)
        {
            int writer = i;
            _tasks.Add(Task.Run(() => WriteAsync(writer)));
        }
    }

    /// <summary>Waits for this many further acknowledgements.</summary>
    public void WaitForMore(int writes)
    {
        long target = Acknowledged + writes;
        Eventually.Holds(() => Acknowledged, c => c >= target || !_failures.IsEmpty, TimeSpan.FromSeconds(60));
        Assert.Empty(_failures);
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks);
        Assert.Empty(_failures);
    }

    /// <summary>Checks all acknowledged writes.</summary>
    public async Task VerifyAsync(ITestStore from)
    {
        await Parallel.ForEachAsync(_acknowledged, new ParallelOptions { MaxDegreeOfParallelism = 64 }, async (pair, _) =>
            Assert.True(await from.GetAsync(pair.Key) == pair.Value, $"'{pair.Key}' was acknowledged and is not there.")
        );
        for (int i = 0; i < writers; i++)
        {
            Assert.Equal((i, _ownCounters[i]), (i, Number(await from.GetAsync(OwnCounter(i)))));
        }

        for (int i = 0; i < SharedCounters; i++)
        {
            Assert.Equal((i, Interlocked.Read(ref _sharedIncrements[i])), (i, Number(await from.GetAsync(SharedCounter(i)))));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>The counter that only this writer increments.</summary>
    public string OwnCounter(int writer) => $"{name}own/{writer}";

    private string SharedCounter(int counter) => $"{name}shared/{counter}";

    private static long Number(string? text) => text is null ? 0 : long.Parse(text, CultureInfo.InvariantCulture);

    private async Task WriteAsync(int writer)
    {
        try
        {
            for (int n = 0; !_stop.IsCancellationRequested; n++)
            {
                string key = $"{name}record/{writer}/{n}";
                string value = $"{key} {new string((char)('a' + (n % 26)), 200)}";
                long sent = Stopwatch.GetTimestamp();
                await store.PutAsync(key, value);
                Raise(ref _longestPut, Stopwatch.GetTimestamp() - sent);
                _acknowledged[key] = value;
                Note();

                await store.SetIfUnchangedAsync(OwnCounter(writer), n == 0 ? null : Text(n), Text(n + 1));
                _ownCounters[writer] = n + 1;
                Note();

                int shared = (writer + n) % SharedCounters;
                await store.IncrementAsync(SharedCounter(shared));
                Interlocked.Increment(ref _sharedIncrements[shared]);
                Note();
                if (pace > TimeSpan.Zero)
                {
                    await Task.Delay(pace, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
            }
        }
        catch (Exception e)
        {
            _failures.Add(e);
        }
    }

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private void Note()
    {
        long now = Stopwatch.GetTimestamp();
        long before = Interlocked.Exchange(ref _lastAcknowledged, now);
        Interlocked.Increment(ref _count);
        Raise(ref _longestGap, now - before);
    }

    private static void Raise(ref long maximum, long value)
    {
        for (long seen = Interlocked.Read(ref maximum); seen < value; )
        {
            seen = Interlocked.CompareExchange(ref maximum, value, seen);
        }
    }
}
