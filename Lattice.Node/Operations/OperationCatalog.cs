using Lattice.Core.Hosting;
using Lattice.Node.Peers;

namespace Lattice.Node.Operations;

/// <summary>Creates operations from requests.</summary>
internal sealed class OperationCatalog(
    PeerDirectory peers,
    ClusterObserver observer,
    ReplicaHost host,
    CatalogStore catalog,
    MajorityRecovery recovery,
    TimeProvider time
)
{
    /// <summary>Resource of operations that affect the whole cluster, which run one at a time.</summary>
    internal const string Cluster = "cluster";

    private readonly LeadershipMoves _moves = new(observer);
    private readonly MembershipChanges _changes = new(observer);

    private PlacementChanges Placement => new(observer, catalog, time);

    /// <summary>
    /// The resource that a split, merge or rebalancing locks. Those of the balancer never block an operator: they change the catalog
    /// once, and then only wait.
    /// </summary>
    internal static string ResourceOf(OperationRequest request) => request.Reason is null ? Cluster : $"automatic {request.Kind}";

    /// <summary>Returns the operation for a request; null if this version does not support its kind.</summary>
    internal IOperation? Find(OperationRequest request) =>
        request.Kind switch
        {
            OperationKind.Snapshot => new NodeTaskOperation(request, peers, time, "write snapshot", static async (service, id) =>
                await service.Snapshot(id)
            ),
            OperationKind.CompactLog => new NodeTaskOperation(request, peers, time, "compact log", async (service, id) =>
                await service.CompactLog(id, request.Keep)
            ),
            OperationKind.Backup => new NodeTaskOperation(request, peers, time, "stream backup", static async (service, id) =>
                await service.Backup(id)
            ),
            OperationKind.TransferLeadership => new TransferLeadershipOperation(request, observer, _moves, recovery.ForceAsync),
            OperationKind.BalanceLeaders => new BalanceLeadersOperation(observer, _moves),
            OperationKind.RemoveNode => Removal(request),
            OperationKind.FinalizeUpgrade => new FinalizeUpgradeOperation(observer),
            OperationKind.MoveMembership => new MoveMembershipOperation(toDatabase: false, observer),
            OperationKind.ReturnMembership => new MoveMembershipOperation(toDatabase: true, observer),
            OperationKind.SplitGroup or OperationKind.MergeGroups => new MoveSlotsOperation(request, observer, host, catalog, time),
            OperationKind.MoveGroup => new MoveGroupOperation(request, observer, catalog, Placement),
            OperationKind.Rebalance => new RebalanceOperation(request, observer, catalog, Placement),
            OperationKind.PauseBalancing => new PauseBalancingOperation(pause: true, catalog),
            OperationKind.ResumeBalancing => new PauseBalancingOperation(pause: false, catalog),
            OperationKind.AddNode => new AddNodeOperation(request, observer, _changes, Placement, Removal(request), time),
            OperationKind.ArchiveSnapshot => new ArchiveSnapshotOperation(request, peers, host, time),
            _ => null,
        };

    private RemoveNodeOperation Removal(OperationRequest request) => new(request, observer, _moves, _changes, Placement);
}
