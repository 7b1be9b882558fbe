using Lattice.Core.Catalog;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Threading;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Verifiers;

/// <summary>
/// Periodically triggers the verifiers of the groups that this node leads, and of groups without a leader, and stores their
/// reports. Groups that are idle since all replicas agreed are verified less often.
/// </summary>
internal sealed class VerifierScheduler(
    IVerifiers verifiers,
    NodeInfo node,
    MemberDirectory members,
    PeerLinks links,
    ReplicaHost host,
    VerifierReports reports,
    HaltNotices halts,
    FallbackVerifiers fallbacks,
    BackgroundTimeProvider time,
    ILogger<VerifierScheduler> logger
) : PeriodicService(Interval, time, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    // One task per group, so that an unresponsive verifier does not delay the others.
    private readonly Dictionary<uint, Task> _asking = [];

    // Comparisons in progress. Hundreds at once would time out, and delay the messages of Raft.
    private readonly SemaphoreSlim _slots = new(16);

    /// <summary>
    /// Compares the system group at once. Orleans needs a fifth of a second of processor time for the first call of a grain, which a
    /// node can best spare before it has clients.
    /// </summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _asking[SystemCatalog.Group] = Task.Run(() => AskAsync(SystemCatalog.Group), CancellationToken.None);
        return base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        base.Dispose();
        _slots.Dispose();
    }

    /// <inheritdoc/>
    protected override Task RunOnceAsync(CancellationToken stopping)
    {
        AskAll();
        return Task.CompletedTask;
    }

    private void AskAll()
    {
        Dictionary<uint, VerifierReport> known = reports.Current().ToDictionary(r => r.Group);
        var plan = new VerifierPlan(node.Node, members.Members().Where(id => id == node.Node || links.Of(id).Alive).ToHashSet());
        HashSet<uint> halted = halts.TakeNewGroups();
        List<VerifierReport> idle = [];
        foreach (ReplicaStatus replica in host.Status().Replicas.Where(plan.IsResponsible))
        {
            uint group = replica.Group;
            if (known.Remove(group, out VerifierReport? report) && !halted.Contains(group) && plan.IsIdle(replica, report))
            {
                idle.Add(report);
                reports.SetIdle(group, !IsAsking(group));
            }
            else if (IsAsking(group))
            {
                // Not before a comparison is overdue: status would report a missing verifier whenever a group wakes up.
                reports.SetIdle(group, false);
            }
            else
            {
                Ask(group);
            }
        }

        foreach (uint group in VerifierPlan.DueOf(idle.Where(report => !IsAsking(report.Group))))
        {
            Ask(group);
        }

        foreach (uint group in known.Keys)
        {
            reports.Forget(group);
        }
    }

    private bool IsAsking(uint group) => _asking.TryGetValue(group, out Task? task) && !task.IsCompleted;

    private void Ask(uint group)
    {
        if (_asking.TryGetValue(group, out Task? before) && !before.IsCompletedSuccessfully)
        {
            reports.SetIdle(group, false);
        }

        _asking[group] = AskAsync(group);
    }

    private async Task AskAsync(uint group)
    {
        await _slots.WaitAsync().ConfigureAwait(false);
        try
        {
            await CompareAsync(group).ConfigureAwait(false);
        }
        finally
        {
            _slots.Release();
        }
    }

    private async Task CompareAsync(uint group)
    {
        try
        {
            reports.Update(await verifiers.CompareAsync(group).ConfigureAwait(false));
            fallbacks.Dismiss(group);
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // Orleans is moving the grain away from a failed node, which takes as long as the membership table is unavailable.
            // The next round retries.
            reports.Update(await fallbacks.CompareAsync(group).ConfigureAwait(false));
        }
    }
}
