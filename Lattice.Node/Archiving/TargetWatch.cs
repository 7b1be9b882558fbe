using Lattice.Archive.Targets;
using Lattice.Archive.Timelines;
using Lattice.Core.Hosting;
using Lattice.Node.Hosting;
using Microsoft.Extensions.Hosting;

namespace Lattice.Node.Archiving;

/// <summary>
/// Looks into the cluster's own archive, and into that of the other site, with one loop for each. It reports a target that cannot be read,
/// because the node would not learn of a promotion there.
/// </summary>
internal sealed class TargetWatch(
    NodeInfo node,
    ReplicaHost host,
    ArchivedCluster cluster,
    ArchivedHistories histories,
    TargetProbe probe,
    OtherPrimary otherPrimary,
    ArchiveLog log
) : BackgroundService
{
    // A target that fails delays the clients of a node this long, after its start and after a freeze.
    private static readonly TimeSpan LongestUrgentLook = TimeSpan.FromSeconds(5);

    // Longer than the last steps of a promotion. The clients wait so long only if the archiver cannot begin another timeline.
    private static readonly TimeSpan LongestDecision = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan VoteInterval = TimeSpan.FromMilliseconds(100);

    private IEnumerable<ArchivePolicy> Targets => new[] { node.Archive, node.Standby?.Source }.OfType<ArchivePolicy>();

    /// <summary>Holds the clients back until the node has looked for a seal, now and after each freeze.</summary>
    public void GuardClients(CancellationToken stopping)
    {
        if (Targets.Any())
        {
            host.ArchiveGate.Watch(closing => _ = Task.Run(() => LookAndOpenAsync(closing, stopping), CancellationToken.None));
        }
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        Task.WhenAll(Targets.Select(policy => WatchAsync(policy, stoppingToken)));

    private async Task LookAndOpenAsync(int closing, CancellationToken stopping)
    {
        // A look tells a restored node nothing until it has begun or joined a history.
        while (host.History.Report() is { HasVote: false, IsEmpty: false } && !stopping.IsCancellationRequested)
        {
            await Task.Delay(VoteInterval, cluster.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        long began = cluster.Time.GetTimestamp();
        while (await LookUrgentlyAsync() && cluster.Time.GetElapsedTime(began) < LongestDecision && !stopping.IsCancellationRequested)
        {
            await Task.Delay(node.Archive!.Pause, cluster.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        host.ArchiveGate.Open(closing);
    }

    /// <summary>Looks for a seal in each target. Returns whether one may be about to follow.</summary>
    private async Task<bool> LookUrgentlyAsync()
    {
        using var deadline = new CancellationTokenSource(LongestUrgentLook, cluster.Time);
        CancellationToken over = deadline.Token;
        Task<bool>[] looks = [.. Targets.Select(policy => Task.Run(() => LookOnceAsync(policy, over), CancellationToken.None))];
        await Task.WhenAll((Task[])looks).WaitAsync(over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Array.Exists(looks, look => look is { IsCompletedSuccessfully: true, Result: true });
    }

    private async Task<bool> LookOnceAsync(ArchivePolicy policy, CancellationToken deadline)
    {
        bool isUndecided = false;
        while (await TryUseAsync(policy, LookAsync, deadline) is not null)
        {
            await Task.Delay(policy.Pause, cluster.Time, deadline);
        }

        return isUndecided;

        // In this order, a seal that is written meanwhile is not missed.
        async Task LookAsync(ArchiveRoot root)
        {
            isUndecided = ReferenceEquals(policy, node.Archive) && await IsUndecidedAsync(root);
            await histories.LookAsync(root, policy, last: null);
        }
    }

    /// <summary>Whether a standby has closed the timeline. The next header then decides which site goes on.</summary>
    private async Task<bool> IsUndecidedAsync(ArchiveRoot root) =>
        await root.ListAsync(damaged: static _ => { }) is [.., { Header.Promotion: null } last]
        && cluster.HasHistoryOf(last.Header)
        && await last.IsClosedAsync();

    private async Task WatchAsync(ArchivePolicy policy, CancellationToken stopping)
    {
        bool isOwn = ReferenceEquals(policy, node.Archive);
        bool hasFailed = false;
        while (await TryUseAsync(policy, LookRepeatedlyAsync, stopping) is { } failure && !stopping.IsCancellationRequested)
        {
            // A single failure says little. The archiver reports its own target itself.
            Report(hasFailed && !(isOwn && cluster.IsArchiver) ? failure : null);
            hasFailed = true;
            await PauseAsync();
        }

        async Task LookRepeatedlyAsync(ArchiveRoot root)
        {
            for (ArchivedHistories.Listing? last = null; !stopping.IsCancellationRequested; await PauseAsync())
            {
                last = await histories.LookAsync(root, policy, last);
                await (isOwn ? probe.LookAsync(root) : otherPrimary.LookAsync(root));
                hasFailed = false;
                Report(failure: null);
            }
        }

        void Report(string? failure) =>
            log.ReportWatch(isOwn, failure is null ? null : $"Node {node.Node} cannot read {policy.Address}: {failure}");

        async Task PauseAsync()
        {
            if (isOwn)
            {
                probe.Renew();
            }
            else
            {
                otherPrimary.Report();
            }

            await Task.Delay(policy.Interval, cluster.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns why the work has failed; null if it has not.</summary>
    private async Task<string?> TryUseAsync(ArchivePolicy policy, Func<ArchiveRoot, Task> work, CancellationToken stopping)
    {
        try
        {
            using IArchiveTarget target = policy.OpenTarget();
            await work(new ArchiveRoot(new ObjectStore(target, cluster.Time, stopping), policy.LoadKeys));
            return null;
        }
        catch (Exception e)
        {
            // Whatever the target's SDK throws, the node goes on. The other site's archive may be lost with its region.
            return e.Message;
        }
    }
}
