using OpenTelemetry.Trace;

namespace Lattice.Silo.Monitoring;

/// <summary>
/// Samples one in N requests without a trace. Requests with a trace follow the caller's sampling decision. Internal calls never
/// start a trace, because heartbeats would dominate.
/// </summary>
internal sealed class RequestSampler(int oneIn) : Sampler
{
    // Names of the root activities of requests: the shard's own activity if the client does not trace. If the caller is a grain, it is
    // Orleans' activity of the call to the shard. The HTTP API has one of its own.
    private static readonly string[] Requests = ["lattice.shard.", "IShardGrain/", "lattice.http"];

    private readonly TraceIdRatioBasedSampler _some = new(oneIn == 0 ? 0 : 1.0 / oneIn);

    public override SamplingResult ShouldSample(in SamplingParameters samplingParameters) =>
        IsRequest(samplingParameters.Name) ? _some.ShouldSample(samplingParameters) : new SamplingResult(SamplingDecision.Drop);

    private static bool IsRequest(string name) => Array.Exists(Requests, beginning => name.StartsWith(beginning, StringComparison.Ordinal));
}
