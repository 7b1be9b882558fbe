using Lattice.Core.Telemetry;

namespace Lattice.Core.Tests.Telemetry;

public sealed class LoadHistoryTests
{
    private readonly ManualTime _time = new();
    private readonly RequestTally _tally = new();
    private readonly LoadHistory _history;

    public LoadHistoryTests() => _history = new LoadHistory(_tally, _time);

    [Fact]
    public void A_sample_covers_the_time_since_the_previous_one()
    {
        _tally.RecordWrites(10, TimeSpan.FromMicroseconds(500));
        Pass();
        _tally.RecordWrites(40, TimeSpan.FromMicroseconds(500));
        _tally.Read(6, TimeSpan.FromMicroseconds(90));
        _tally.RecordFailures(3);
        Pass();

        IReadOnlyList<LoadSample> samples = _history.Since(0);
        Assert.Equal([5, 20], samples.Select(s => s.WritesPerSecond));
        Assert.Equal([0, 3], samples.Select(s => s.ReadsPerSecond));
        Assert.Equal([0, 1.5], samples.Select(s => s.FailuresPerSecond));
    }

    [Fact]
    public void Rates_are_computed_from_the_actually_elapsed_time()
    {
        _tally.RecordWrites(60, TimeSpan.FromMilliseconds(1));
        _time.Pass(TimeSpan.FromSeconds(6));
        _history.Sample();

        Assert.Equal(10, _history.Since(0)[0].WritesPerSecond);
    }

    [Fact]
    public void Latencies_cover_the_interval_with_an_error_of_at_most_an_eighth()
    {
        _tally.RecordWrites(1000, TimeSpan.FromSeconds(1));
        Pass();
        _tally.RecordWrites(98, TimeSpan.FromMicroseconds(2000));
        _tally.RecordWrites(2, TimeSpan.FromMicroseconds(64_000));
        _tally.Read(1, TimeSpan.FromMicroseconds(300));
        Pass();

        LoadSample last = _history.Since(0)[^1];
        Assert.InRange(last.WriteP50Us, 2000, 2250);
        Assert.InRange(last.WriteP99Us, 64_000, 72_000);
        Assert.InRange(last.ReadP99Us, 300, 338);
    }

    [Fact]
    public void Without_requests_there_is_no_latency()
    {
        Pass();

        Assert.Equal((0, 0, 0), (_history.Since(0)[0].WriteP50Us, _history.Since(0)[0].WriteP99Us, _history.Since(0)[0].ReadP99Us));
    }

    [Fact]
    public void Samples_are_kept_for_15_minutes()
    {
        for (int i = 0; i < 3 * LoadHistory.Capacity; i++)
        {
            _tally.RecordWrites(i, TimeSpan.FromMilliseconds(1));
            Pass();
        }

        IReadOnlyList<LoadSample> samples = _history.Since(0);
        Assert.Equal(LoadHistory.Capacity, samples.Count);
        Assert.Equal(TimeSpan.FromMinutes(15) - LoadHistory.Interval, TimeSpan.FromMilliseconds(samples[^1].At - samples[0].At));
        Assert.Equal(((3 * LoadHistory.Capacity) - 1) / 2.0, samples[^1].WritesPerSecond);
        Assert.Equal(samples.OrderBy(s => s.At), samples);
    }

    [Fact]
    public void Clients_get_only_the_samples_that_they_have_not_seen()
    {
        for (int i = 0; i < 5; i++)
        {
            Pass();
        }

        IReadOnlyList<LoadSample> all = _history.Since(0);
        Assert.Equal(all.Skip(3), _history.Since(all[2].At));
        Assert.Empty(_history.Since(all[4].At));
    }

    [Fact]
    public void Samples_are_aligned_across_nodes_with_slightly_different_timers()
    {
        var late = new ManualTime();
        late.Pass(TimeSpan.FromMilliseconds(700));
        var other = new LoadHistory(_tally, late);
        for (int i = 0; i < 3; i++)
        {
            Pass();
            late.Pass(LoadHistory.Interval);
            other.Sample();
        }

        Assert.Equal(_history.Since(0).Select(s => s.At), other.Since(0).Select(s => s.At));
    }

    private void Pass()
    {
        _time.Pass(LoadHistory.Interval);
        _history.Sample();
    }
}
