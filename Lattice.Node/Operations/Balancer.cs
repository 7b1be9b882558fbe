using Lattice.Core.Catalog;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Core.Threading;
using Lattice.Node.Balancing;
using Lattice.Node.Hosting;
using Lattice.Node.Peers;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Operations;

/// <summary>
/// Replaces the replicas of lost nodes, and moves, splits and merges groups. It decides on the leader of the system group, and starts
/// each decision as an operation. Apart from replacements, it waits while another operation runs.
/// </summary>
internal sealed class Balancer(
    IOperations operations,
    NodeInfo node,
    ReplicaHost host,
    PeerLinks links,
    ClusterObserver observer,
    BackgroundTimeProvider time,
    ILogger<Balancer> logger
) : PeriodicService(TimeSpan.FromSeconds(1), time, logger)
{
    /// <summary>Name of the balancer in the list of operations.</summary>
    public const string Name = "balancer";

    // A round asks all nodes about all groups. Without a change, rounds are this far apart.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RestPerGroup = TimeSpan.FromMilliseconds(50);

    // Every node keeps these times, so a new leader continues with them.
    private readonly Dictionary<int, long> _lastSeen = [];
    private readonly TimeProvider _time = time;
    private (SystemCatalog? Catalog, Configuration? Members, int Lost) _lastInput;
    private long _lastRound;
    private Guid? _running;

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        // A node has no replicas while it rebuilds itself.
        if (host.StatusOf(SystemCatalog.Group)?.Configuration is not { } members)
        {
            return;
        }

        SystemCatalog catalog = host.Catalog;
        int[] lost = FindLost(members);
        if (host.LeaderOf(SystemCatalog.Group) != node.Node || catalog is { Replicas: 0, IsBalancing: false })
        {
            return;
        }

        try
        {
            if (_running is { } id && await operations.FindAsync(id).ConfigureAwait(false) is not { HasEnded: false })
            {
                (_running, _lastInput) = (null, default);
            }

            bool hasChanged = _running is null && _lastInput != (catalog, members, lost.Length);
            if (hasChanged || _time.GetElapsedTime(_lastRound) > Rest + (catalog.Groups.Length * RestPerGroup))
            {
                (_lastInput, _lastRound) = ((catalog, members, lost.Length), _time.GetTimestamp());
                await RunRoundAsync(lost).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (UnansweredCall.Is(e))
        {
            // Orleans is moving the grain away from a failed node.
            _lastInput = default;
        }
    }

    private int[] FindLost(Configuration members)
    {
        foreach (int member in members.Incarnations.Keys.Where(id => id == node.Node || links.Of(id).Alive || !_lastSeen.ContainsKey(id)))
        {
            _lastSeen[member] = _time.GetTimestamp();
        }

        TimeSpan replaceAfter = node.Settings.Cluster.ReplaceAfter;
        return replaceAfter == TimeSpan.Zero
            ? []
            : [.. members.Incarnations.Keys.Where(member => _time.GetElapsedTime(_lastSeen[member]) > replaceAfter)];
    }

    private async Task RunRoundAsync(int[] lost)
    {
        ClusterSnapshot snapshot = await observer.GetSnapshotAsync().ConfigureAwait(false);
        if (snapshot.System.Leader != node.Node)
        {
            return;
        }

        ClusterUsage usage = snapshot.Usage(lost: lost);
        OperationRequest? repair = Move(ConcurrentMoves.OfRepair(PlacementPlanner.Repair(usage)));
        if ((repair ?? Improve(snapshot, usage)) is not { } request)
        {
            return;
        }

        OperationHistory history = await operations.ListAsync().ConfigureAwait(false);
        OperationReport report = history.Operations.FirstOrDefault(o => !o.HasEnded && (repair is null || PlacesGroups(o.Request.Kind)))
            ?? await operations.StartAsync(request).ConfigureAwait(false);
        _running = report.HasEnded ? null : report.Request.Id;
    }

    private OperationRequest? Improve(ClusterSnapshot snapshot, ClusterUsage usage) =>
        MayBalance(snapshot, usage) ? Move(ConcurrentMoves.OfBalance(PlacementPlanner.Balance(usage))) ?? SplitOrMerge(usage) : null;

    // The move of a group to or from a missing member may take as long as that is missing.
    private static bool MayBalance(ClusterSnapshot snapshot, ClusterUsage usage) =>
        snapshot is { Catalog: { IsBalancing: true, NextMove: null }, Leaderless: [] }
        && !snapshot.Groups.Any(group => group.IsMoving && !usage.IsDegraded(group.Group));

    private static bool PlacesGroups(OperationKind kind) =>
        kind is OperationKind.RemoveNode or OperationKind.MoveGroup or OperationKind.Rebalance;

    private OperationRequest? Move(IReadOnlyList<PlacementChange> changes) =>
        changes.Select(PlacementChanges.ToMove).ToArray() is [_, ..] moves
            ? Request(OperationKind.Rebalance, "rebalance", PlacementChanges.Describe(moves)) with
            {
                Moves = moves,
            }
            : null;

    private long? SplitBytes => node.Settings.Cluster.GivenSplitBytes;

    private OperationRequest? SplitOrMerge(ClusterUsage usage) =>
        (SplitBytes == 0 ? null : new SplitPlanner(usage, SplitBytes, (ulong)_time.GetUtcNow().ToUnixTimeMilliseconds()).Next()) switch
        {
            null => null,
            (var group, 0, var why) => Request(
                OperationKind.SplitGroup,
                $"split {group}",
                $"by the settings of node {node.Node}, {why}"
            ) with
            {
                Group = group,
            },
            var (group, into, why) => Request(OperationKind.MergeGroups, $"merge {group} {into}", why) with { Group = group, Into = into },
        };

    private Guid NewId()
    {
        Span<byte> id = stackalloc byte[16];
        host.Random.NextBytes(id);
        return new Guid(id);
    }

    private OperationRequest Request(OperationKind kind, string title, string reason) =>
        new()
        {
            Id = NewId(),
            Kind = kind,
            Who = Name,
            Title = title,
            Reason = reason,
        };
}
