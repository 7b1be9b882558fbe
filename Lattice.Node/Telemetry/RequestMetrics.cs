using System.Diagnostics.Metrics;
using Lattice.Core.Telemetry;
using Lattice.Node.Peers;

namespace Lattice.Node.Telemetry;

/// <summary>
/// Counts the client requests that arrive at this node and their results. Each request of a batch counts. Forwarded requests
/// count only on the gateway. Thread-safe; groups share no locks.
/// </summary>
public sealed class RequestMetrics
{
    private readonly Histogram<double> _duration;
    private readonly Kind[] _kinds;
    private readonly RequestTally _tally;

    public RequestMetrics(LatticeMeter meter, RequestTally tally, TimeProvider time)
    {
        _tally = tally;
        ArgumentNullException.ThrowIfNull(meter);
        _kinds = [new Kind("write", time), new Kind("read", time)];
        _duration = meter.CreateHistogram(
            "lattice_request_duration_seconds",
            "s",
            "Time from the arrival of a call to its answer. One call may carry many requests.",
            tags: null,
            Buckets.Waits
        );
        meter.CreateObservableCounter(
            "lattice_requests_total",
            () => _kinds.SelectMany(k => k.ByResult()),
            "{request}",
            "Answered requests, by result."
        );
        meter.CreateObservableCounter(
            "lattice_request_errors_total",
            () => _kinds.Select(k => k.Of(k.Failed)),
            "{request}",
            "Failed requests, without those that were invalid themselves."
        );
        meter.CreateObservableGauge(
            "lattice_request_errors_ratio",
            () => _kinds.Select(k => k.Of(k.FailedShare)),
            "1",
            "Share of failed requests over the last ten seconds, without those that were invalid themselves."
        );
        meter.CreateObservableGauge(
            "lattice_requests_in_flight",
            () => _kinds.Select(k => k.Of(Interlocked.Read(ref k.InFlight))),
            "{request}",
            "Requests in progress."
        );
        meter.CreateObservableGauge(
            "lattice_throughput_requests_per_second",
            () => _kinds.Select(k => k.Of(k.Done.PerSecond)),
            "{request}/s",
            "Completed requests per second, mean of the last ten seconds."
        );
        meter.CreateObservableGauge(
            "lattice_request_latency_p50_seconds",
            () => _kinds.Select(k => k.Of(k.LastMinute.Quantile(0.5) / 1e6)),
            "s",
            "Median request latency over the last minute."
        );
        meter.CreateObservableGauge(
            "lattice_request_latency_p99_seconds",
            () => _kinds.Select(k => k.Of(k.LastMinute.Quantile(0.99) / 1e6)),
            "s",
            "99th percentile of the request latency over the last minute."
        );
    }

    /// <summary>Records the start of write requests.</summary>
    internal void WritesBegin(int requests) => Interlocked.Add(ref _kinds[0].InFlight, requests);

    /// <summary>Records the responses to write requests.</summary>
    internal void WritesEnd(uint group, int requests, ShardStatus how, TimeSpan took)
    {
        End(_kinds[0], group, requests, how, took);
        if (how == ShardStatus.Ok)
        {
            _tally.RecordWrites(requests, took);
        }
    }

    /// <summary>Records the start of read requests.</summary>
    internal void ReadsBegin(int requests) => Interlocked.Add(ref _kinds[1].InFlight, requests);

    /// <summary>Records the responses to read requests.</summary>
    internal void ReadsEnd(uint group, int requests, ShardStatus how, TimeSpan took)
    {
        End(_kinds[1], group, requests, how, took);
        if (how == ShardStatus.Ok)
        {
            _tally.Read(requests, took);
        }
    }

    /// <summary>Records a request that was rejected before it reached a group.</summary>
    public void CountOverloaded(bool isWrite)
    {
        Kind kind = _kinds[isWrite ? 0 : 1];
        Interlocked.Increment(ref kind.Counts[(int)ShardStatus.Overloaded]);
        kind.NotDone.Add(1);
        _tally.RecordFailures(1);
    }

    private void End(Kind kind, uint group, int requests, ShardStatus how, TimeSpan took)
    {
        Interlocked.Add(ref kind.InFlight, -requests);
        Interlocked.Add(ref kind.Counts[(int)how], requests);
        if (how != ShardStatus.Ok)
        {
            _tally.RecordFailures(requests);
        }

        (how == ShardStatus.Ok ? kind.Done : kind.NotDone).Add(IsFault(how) || how == ShardStatus.Ok ? requests : 0);
        kind.LastMinute.Record((ulong)took.TotalMicroseconds);
        _duration.Record(took.TotalSeconds, kind.Label, GroupLabel.Of(group));
    }

    /// <summary>Returns whether a request failed because of the cluster, not because of the caller.</summary>
    private static bool IsFault(ShardStatus how) => how is not ShardStatus.Ok and not ShardStatus.Malformed;

    private sealed class Kind(string name, TimeProvider time)
    {
        public readonly long[] Counts = new long[ResultNames.Count];
        public long InFlight;

        public KeyValuePair<string, object?> Label { get; } = KeyValuePair.Create<string, object?>("kind", name);

        public RateWindow Done { get; } = new(time);

        public RateWindow NotDone { get; } = new(time);

        public LatencyWindow LastMinute { get; } = new(time);

        public long Failed
        {
            get
            {
                long failed = 0;
                for (int i = 0; i < Counts.Length; i++)
                {
                    failed += IsFault((ShardStatus)i) ? Interlocked.Read(ref Counts[i]) : 0;
                }

                return failed;
            }
        }

        public double FailedShare
        {
            get
            {
                double failed = NotDone.Total;
                return failed == 0 ? 0 : failed / (failed + Done.Total);
            }
        }

        public IEnumerable<Measurement<long>> ByResult() =>
            Counts.Select(
                (count, i) =>
                    new Measurement<long>(count, Label, KeyValuePair.Create<string, object?>("result", ResultNames.Of((ShardStatus)i)))
            );

        public Measurement<T> Of<T>(T value)
            where T : struct => new(value, Label);
    }
}
