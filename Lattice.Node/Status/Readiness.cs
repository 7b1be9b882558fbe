using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Startup;
using Lattice.Grains.Requests;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Threading;

namespace Lattice.Node.Status;

/// <summary>Whether this node is ready. A rolling restart stops the next node when this one is ready, so it must vote by then.</summary>
public sealed class Readiness(ReplicaHost host, TimeProvider time)
{
    // Below the default timeout of a probe in Kubernetes.
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromMilliseconds(800);

    // Groups that come later begin without a vote on all their nodes at once. That must not take these out of service.
    // A rebuild begins another incarnation, which has to catch up again.
    private ulong _caughtUpIncarnation;

    internal NodeWithdrawals? Withdrawals { get; init; }

    /// <summary>Returns why the node is not ready; null if it is.</summary>
    public async Task<string?> FindObstacleAsync()
    {
        HostStatus status = host.Status();
        if (host.LeaderOf(0) == 0 || !status.Catalog.IsBootstrapped)
        {
            return "This node knows no leader of the system group.";
        }

        if (host.IsPaused)
        {
            return "The cluster has paused for the promotion of its standby.";
        }

        if (Withdrawals is { IsDoubted: true })
        {
            return NodeWithdrawals.Doubt;
        }

        if (status.LogStall > TimeSpan.Zero)
        {
            return "The disk of this node completes no writes.";
        }

        if (Volatile.Read(ref _caughtUpIncarnation) == status.Identity.IncarnationIn(SystemCatalog.Group))
        {
            // A removed node, or one that is being added again.
            return CheckVote(SystemCatalog.Group, status.Identity);
        }

        uint[] groups = [0, .. status.Catalog.Groups.Select(g => g.Id).Where(group => status.Catalog.IsOn(group, status.Identity.Node))];
        string?[] obstacles = await Task.WhenAll(groups.Select(group => CheckAsync(group, status.Identity))).ConfigureAwait(false);
        string? obstacle = obstacles
            .Append(host.Layer?.IsLoading == false ? null : "This node is loading its data.")
            .FirstOrDefault(o => o is not null);
        if (obstacle is null)
        {
            Volatile.Write(ref _caughtUpIncarnation, status.Identity.IncarnationIn(SystemCatalog.Group));
        }

        return obstacle;
    }

    private string? CheckVote(uint group, NodeIdentity self) =>
        host.StatusOf(group) is { Role: not RaftRole.Removed, Configuration: var members }
        && members.IsVoter(self.Node)
        && members.Accepts(self.Node, self.IncarnationIn(group))
            ? null
            : $"This node has no vote in group {group} yet.";

    private async Task<string?> CheckAsync(uint group, NodeIdentity self)
    {
        if (CheckVote(group, self) is { } obstacle)
        {
            return obstacle;
        }

        // A linearizable read waits until the replica has all committed entries.
        Task<Outcome> read = host.QueryAsync(group, QueryBatch.EncodeGets([]), linearizable: true);
        return
            await read.WaitAtMostAsync(ReadTimeout, time).ConfigureAwait(false)
            && (await read.ConfigureAwait(false)).Kind == OutcomeKind.Done
            ? null
            : $"This node has not caught up in group {group} yet.";
    }
}
