using Lattice.Core.Hosting;
using Lattice.Core.Maintenance;
using Lattice.Core.Telemetry;
using Lattice.Node.Hosting;
using Lattice.Protocol.Peers;

namespace Lattice.Node.Telemetry;

internal sealed class NodeLoadSource(NodeInfo node, ReplicaHost host, LoadHistory history, TimeProvider time)
{
    /// <summary>Returns the load of this node.</summary>
    /// <param name="after">Time after which samples are requested, in Unix milliseconds; 0 for all samples.</param>
    public NodeLoad Get(long after)
    {
        HostStatus status = host.Status();
        VerificationFigures verification = host.Verification;
        ScrubStatus scrub = host.Scrub;
        return new NodeLoad
        {
            Node = node.Node,
            Page = node.PageAddress,
            Samples = [.. history.Since(after).Select(Point)],
            Verifies = status.Replicas.All(r => r.Verification != Core.Verification.VerificationState.Off),
            Divergences = verification.Divergences,
            VerificationP50Us = verification.P50Us,
            VerificationP99Us = verification.P99Us,
            ScrubRounds = scrub.Completed,
            ScrubDifference = scrub.Difference,
            DiskFull = status.DiskFull,
            ClockMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
    }

    private static LoadPoint Point(LoadSample s) =>
        new(s.At, s.WritesPerSecond, s.ReadsPerSecond, s.FailuresPerSecond, s.WriteP50Us, s.WriteP99Us, s.ReadP50Us, s.ReadP99Us);
}
