using System.Diagnostics.Metrics;
using Lattice.Core.Log;
using Lattice.Core.Telemetry;

namespace Lattice.Core.Monitoring;

/// <summary>Metrics of a node's replicas and of their log.</summary>
internal sealed class NodeMetrics(Meter meter, TimeProvider time)
{
    private readonly VerificationMetrics _verification = new(meter, time);
    private readonly LogMetrics _log = new(meter);

    /// <summary>Timings of the steps of writes, recorded by the groups' loops.</summary>
    public WriteTimings Timings { get; } = new(meter);

    public void Verified(TimeSpan took) => _verification.Verified(took);

    public VerificationFigures Verification => _verification.Figures;

    public void Diverged() => _verification.Diverged();

    public void Flushed(LogFlush flush, TimeSpan write, TimeSpan sync) => _log.Flushed(flush, write, sync);
}
