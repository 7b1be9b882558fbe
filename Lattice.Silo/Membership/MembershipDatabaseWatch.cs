using Lattice.Core.Telemetry;
using Lattice.Core.Threading;
using Lattice.Protocol.Threading;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Lattice.Silo.Membership;

/// <summary>
/// Retries an unavailable membership database every two seconds. Orleans waits for up to a minute between attempts, and each node
/// for a different time. After an outage, the nodes would have different views of the membership for that long.
/// </summary>
internal sealed partial class MembershipDatabaseWatch : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly MovableMembershipTable _table;
    private readonly IClusterMembershipService _membership;
    private readonly ILocalSiloDetails _self;
    private readonly BackgroundTimeProvider _time;
    private readonly ILogger _logger;

    public MembershipDatabaseWatch(
        MovableMembershipTable table,
        IClusterMembershipService membership,
        ILocalSiloDetails self,
        LatticeMeter meter,
        BackgroundTimeProvider time,
        ILogger<MembershipDatabaseWatch> logger
    )
    {
        (_table, _membership, _self, _time, _logger) = (table, membership, self, time, logger);
        meter.CreateObservableGauge(
            "lattice_membership_database_up",
            () => table.Failure is null ? 1 : 0,
            unit: null,
            "1: the node can use its membership database. While it is 0, no node can start. Absent without such a database."
        );
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Repeat.EveryAsync(Interval, stopping => _table.IsReachable ? Task.CompletedTask : TryAsync(stopping), _time, stoppingToken);

    private async Task TryAsync(CancellationToken stopping)
    {
        try
        {
            await _membership.Refresh(cancellationToken: stopping).ConfigureAwait(false);

            // Other silos consider a silo stale if its IAmAlive time is old, and ignore its vote.
            await _table
                .UpdateIAmAliveAsync(
                    new MembershipEntry { SiloAddress = _self.SiloAddress, IAmAliveTime = _time.GetUtcNow().UtcDateTime },
                    stopping
                )
                .ConfigureAwait(false);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested)
        {
            // The table has logged the outage.
            LogStillAway(e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The membership database is still unavailable: {Reason}")]
    private partial void LogStillAway(string reason);
}
