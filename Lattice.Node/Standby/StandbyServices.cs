using Lattice.Archive.Format;
using Lattice.Core.Telemetry;
using Lattice.Node.Admission;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Standby;

/// <summary>What a standby's node offers its host, beside the <see cref="StandbyNode"/> that the host registers.</summary>
public static class StandbyServices
{
    /// <param name="checksTokens">Whether the status needs a token. Then the host adds the <see cref="ITokenFile"/>.</param>
    public static IServiceCollection AddStandby(this IServiceCollection services, bool checksTokens)
    {
        services.AddSingleton<IClientListener, StandbyListener>();
        return checksTokens ? services.AddSingleton(CreateTokenStore).AddWithEntry<TokenAuthorizer, ITokenAuthorizer>() : services;
    }

    /// <summary>Call it when the node is open.</summary>
    public static void AddMetrics(LatticeMeter meter, StandbyNode standby, NodeInfo node, TimeProvider time)
    {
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
            () => standby.Status is { Problem: null, Obstacle: null } ? 0 : 1,
            description: "1 while it reports a problem in 'lattice status'."
        );

        // What has never happened is as old as the process, so that an alert fires for it too.
        double AgeOf(ulong ms) => Math.Max(0, (time.GetUtcNow() - (ms > 0 ? Moment.ToTime(ms) : node.StartedAt)).TotalSeconds);
    }

    private static TokenStore CreateTokenStore(IServiceProvider services) =>
        new(services.GetRequiredService<ITokenFile>(), services.GetRequiredService<ILogger<TokenStore>>(), () =>
            services.GetRequiredService<StandbyNode>().Tokens
        );
}
