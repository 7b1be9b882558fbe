using Lattice.Archive.Format;
using Lattice.Core.Monitoring;
using Lattice.Core.Telemetry;
using Lattice.Node.Admission;
using Lattice.Node.Calls;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Node.Standby;

/// <summary>What a node offers at its ports while it follows. The services of a node that serves need its replicas.</summary>
public static class StandbyServices
{
    /// <summary>Returns the check of the node's tokens, without the audit of refusals; null if it has no tokens.</summary>
    public static ITokenAuthorizer? CreateAuthorizer(IServiceProvider node) =>
        node.GetService<TokenStore>() is { } tokens
            ? new TokenAuthorizer(
                tokens,
                node.GetRequiredService<AccessLog>(),
                node.GetRequiredService<NodeInfo>(),
                node.GetRequiredService<TimeProvider>()
            )
            : null;

    public static IClientListener CreateClientListener(StandbyNode standby, IServiceProvider node) =>
        new StandbyListener(standby, node.GetRequiredService<TimeProvider>(), CreateAuthorizer(node));

    public static IPeerListener CreatePeerListener(NodeInfo node) => new StandbyPeerListener(node);

    public static void AddMetrics(LatticeMeter meter, StandbyNode standby, NodeInfo node, TimeProvider time)
    {
        DiskMetrics.AddTo(meter, () => standby.Space, () => standby.Space.IsShort);
        meter.CreateObservableGauge(
            "lattice_standby_lag_seconds",
            () => AgeOf(standby.Status.UntilMs),
            description: "Age of the moment up to which this node of a standby has every write, or else the uptime."
        );
        meter.CreateObservableGauge(
            "lattice_standby_digest_age_seconds",
            () => AgeOf(standby.Status.MatchedMs),
            description: "Age of the last moment at which all its groups had the primary's digests, or else the uptime."
        );
        meter.CreateObservableGauge(
            "lattice_standby_delay_seconds",
            () => standby.Status.Delay.TotalSeconds,
            description: "Time by which it stays behind on purpose."
        );
        meter.CreateObservableGauge(
            "lattice_standby_failing",
            () => standby.Status.DescribeProblems().Any() ? 1 : 0,
            description: "1 while it reports a problem in 'lattice status'."
        );

        // What has never happened is as old as the process, so that an alert fires for it too.
        double AgeOf(ulong ms) => Math.Max(0, (time.GetUtcNow() - (ms > 0 ? Moment.ToTime(ms) : node.StartedAt)).TotalSeconds);
    }
}
