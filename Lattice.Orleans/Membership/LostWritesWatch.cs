using Microsoft.Extensions.Hosting;

namespace Lattice.Orleans.Membership;

/// <summary>
/// Makes Orleans read the membership table as soon as the cluster has lost writes. By itself it does so once a minute, and until then the
/// grains would pass on what they remember. The check sends no request.
/// </summary>
internal sealed class LostWritesWatch(LatticeMembershipTable table, IClusterMembershipService membership) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false))
        {
            // The recovered cluster may not answer yet. The next tick tries again.
            await RefreshIfLostAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task RefreshIfLostAsync(CancellationToken cancellation)
    {
        if (await table.MayHaveSeenLostWritesAsync().ConfigureAwait(false))
        {
            await membership.Refresh(cancellationToken: cancellation).ConfigureAwait(false);
        }
    }
}
