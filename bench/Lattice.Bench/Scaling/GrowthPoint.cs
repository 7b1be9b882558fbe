namespace Lattice.Bench.Scaling;

/// <summary>The results for one value of the parameter. Latencies in microseconds.</summary>
/// <param name="Value">Value of the parameter.</param>
/// <param name="WritesPerSecond">Write throughput of 64 clients.</param>
/// <param name="WriteP50">Median write latency.</param>
/// <param name="WriteP99">99th percentile of the write latency.</param>
/// <param name="ReadsPerSecond">Throughput of linearizable reads of 64 clients.</param>
/// <param name="ReadP50">Median read latency.</param>
/// <param name="ReadP99">99th percentile of the read latency.</param>
/// <param name="NodeMiB">Memory of the largest node's process afterwards.</param>
/// <param name="IdleMs">Processor time of all nodes per second without requests, in milliseconds.</param>
/// <param name="SnapshotSeconds">Duration of <c>lattice admin snapshot 1</c>.</param>
/// <param name="RestartSeconds">Time from the restart of a killed node until the cluster is healthy.</param>
/// <param name="Errors">Number of failed requests.</param>
internal sealed record GrowthPoint(
    int Value,
    double WritesPerSecond,
    double WriteP50,
    double WriteP99,
    double ReadsPerSecond,
    double ReadP50,
    double ReadP99,
    long NodeMiB,
    double IdleMs,
    double SnapshotSeconds,
    double RestartSeconds,
    long Errors
)
{
    /// <summary>The reads of RocksDB alone from the files of a node; null unless the records exceed the node's caches.</summary>
    public double? EngineReadsPerSecond { get; init; }
}
