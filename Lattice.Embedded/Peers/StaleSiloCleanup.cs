using Lattice.Grains.Abstractions.Connections;
using Microsoft.Extensions.Logging;

namespace Lattice.Embedded.Peers;

/// <summary>
/// Declares terminated silos dead that membership still lists as active, before this silo joins. Orleans requires a joining silo
/// to reach every active one. After all nodes were killed, the restarted ones would otherwise wait for those that stay down. A
/// silo is gone if a majority of the nodes considers it gone. It is also gone if this node cannot connect to it and sees no
/// heartbeat in the table for <see cref="SiloFailureDetector.HeartbeatTimeout"/>. A silo with a heartbeat is alive, even if a firewall
/// blocks it.
/// </summary>
internal sealed partial class StaleSiloCleanup(
    IMembershipTable table,
    IClusterMembershipService membership,
    ILocalSiloDetails self,
    SiloFailureDetector detector,
    TimeProvider time,
    ILogger<StaleSiloCleanup> logger
) : ILifecycleParticipant<ISiloLifecycle>
{
    // At this stage, this silo is in the table, so other nodes find it and can vote. It need not reach them yet.
    private const int Stage = ServiceLifecycleStage.ApplicationServices - 1;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Time beyond the heartbeat timeout to decide about all silos. After that, Orleans tries to reach the remaining ones and
    // reports failures.
    private static readonly TimeSpan Slack = TimeSpan.FromSeconds(5);

    /// <summary>A silo whose port refused connections.</summary>
    /// <param name="SignedAt">Its latest heartbeat at that time.</param>
    /// <param name="Since">Time of the first failed connection.</param>
    private sealed record Absence(DateTime SignedAt, long Since);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle observer) => observer.Subscribe(nameof(StaleSiloCleanup), Stage, DeclareDeadAsync);

    private async Task DeclareDeadAsync(CancellationToken cancellation)
    {
        var absent = new Dictionary<SiloAddress, Absence>();
        long began = time.GetTimestamp();
        while (
            await AnyIsUndecidedAsync(absent, cancellation).ConfigureAwait(false)
            && time.GetElapsedTime(began) < detector.HeartbeatTimeout + Slack
        )
        {
            await Task.Delay(Interval, time, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<bool> AnyIsUndecidedAsync(Dictionary<SiloAddress, Absence> absent, CancellationToken cancellation)
    {
        // The table shows no heartbeat after this moment, however long this node takes to look at it.
        long readAt = time.GetTimestamp();
        MembershipTableData read;
        try
        {
            read = await table.ReadAllAsync(cancellation).ConfigureAwait(false);
            await membership.Refresh(new MembershipVersion(read.Version.Version), cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            LogUnread(e.Message);
            return true;
        }

        List<MembershipEntry> listed =
        [
            .. read
                .Members.Select(m => m.Item1)
                .Where(e => e.Status == SiloStatus.Active && !e.SiloAddress.Endpoint.Equals(self.SiloAddress.Endpoint)),
        ];
        PortState[] ports = await Task.WhenAll(listed.Select(entry => detector.ProbeAsync(entry.SiloAddress.Endpoint)))
            .ConfigureAwait(false);
        bool isUndecided = false;
        foreach ((MembershipEntry entry, PortState port) in listed.Zip(ports))
        {
            SiloAddress silo = entry.SiloAddress;
            if (!absent.TryGetValue(silo, out Absence? absence))
            {
                if (port == PortState.Listens)
                {
                    continue;
                }

                absent.Add(silo, absence = new Absence(entry.IAmAliveTime, time.GetTimestamp()));
            }

            if (entry.IAmAliveTime != absence.SignedAt)
            {
                // The silo writes heartbeats, so only its connection to this node is broken.
                continue;
            }

            // If the port accepts connections again, a new silo of the node has started and removes the old entry.
            isUndecided = true;
            TimeSpan silence = time.GetElapsedTime(absence.Since, readAt);
            if (port != PortState.Listens && await IsGoneAsync(entry, silence, read).ConfigureAwait(false))
            {
                LogGone(entry.SiloName, silo.Endpoint);
                await membership.TryKill(silo).ConfigureAwait(false);
            }
        }

        return isUndecided;
    }

    private async Task<bool> IsGoneAsync(MembershipEntry entry, TimeSpan silence, MembershipTableData read)
    {
        // True also for the old entry of this node if its address has changed.
        bool isSucceeded = read.Members.Any(m =>
            m.Item1.SiloName == entry.SiloName && m.Item1.SiloAddress.Generation > entry.SiloAddress.Generation
        );
        return isSucceeded
            || silence > detector.HeartbeatTimeout
            || await detector.IsGoneForMajorityAsync(SiloProcesses.ProcessOf(entry.SiloAddress)).ConfigureAwait(false);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The membership table could not be read: {Problem}")]
    private partial void LogUnread(string problem);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Node} at {Address} has terminated but is still listed as active. This node does not wait for it"
    )]
    private partial void LogGone(string node, System.Net.IPEndPoint address);
}
