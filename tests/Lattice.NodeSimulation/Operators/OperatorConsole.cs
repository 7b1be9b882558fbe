using Lattice.Client;
using Lattice.NodeSimulation.Nodes;
using Lattice.Silo.Status;

namespace Lattice.NodeSimulation.Operators;

/// <summary>The operator's commands, through the product's client.</summary>
internal sealed class OperatorConsole(Silos silos, SeededRandom random)
{
    public const string Who = "operator";

    private readonly SimulatedCluster _cluster = silos.Cluster;
    private readonly HashSet<Guid> _counted = [];

    public LatticeClient Client { get; } =
        ClientConnection.CreateClient(silos, SimulatedTokens.Operator, random.Fork(), timeoutSeconds: 10);

    private LatticeAdminClient Admin => Client.Administration;

    public async Task<ClusterView> StatusAsync() =>
        ClusterView.Of(((FormerFault)_cluster.Break).Rewrite(await _cluster.RetryAsync(() => Admin.StatusAsync())), ignoresArchive: true);

    /// <summary>Starts random operations, and cancels some.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            OperationRequest request = Draw();
            try
            {
                if (await Admin.StartOperationAsync(request, CancellationToken.None) is { HasEnded: false } && random.Chance(0.3))
                {
                    await _cluster.DelayAsync(random.Exponential(100));
                    await Admin.CancelOperationAsync(request.Id, Who, CancellationToken.None);
                }
            }
            catch (LatticeAdminException)
            {
                _cluster.Coverage.Count("operations: refused");
            }
            catch (LatticeException e) when (ClusterTasks.IsExpected(e))
            {
                _cluster.Coverage.Count("operations: unanswered");
            }

            await _cluster.DelayAsync(random.Exponential(700));
        }
    }

    /// <summary>Starts an operation. It may be rejected.</summary>
    public Task StartAsync(OperationKind kind, int node)
    {
        OperationRequest request = Request(kind, node) with { IsConfirmed = kind == OperationKind.TransferLeadership };
        return ClusterTasks.IsRefusedAsync(_cluster.RetryAsync(() => Admin.StartOperationAsync(request)));
    }

    /// <summary>Moves a replica, and waits until the operation is done.</summary>
    public async Task MoveGroupAsync(uint group, int from, int to)
    {
        OperationRequest request = Request(OperationKind.MoveGroup, from) with { Group = group, ToNode = to };
        OperationReport report;

        // A request with a known id returns the state of its operation.
        while (!(report = await _cluster.RetryAsync(() => Admin.StartOperationAsync(request))).HasEnded)
        {
            await _cluster.DelayAsync(100);
        }

        if (report.State != OperationState.Done)
        {
            throw new SimulationFailure($"Group {group} has not moved: {report.Failure}");
        }
    }

    /// <summary>Returns the nodes that have rebuilt themselves, and whose rebuild the operator has not acknowledged.</summary>
    public IEnumerable<int> Rebuilt => silos.Halts.Unacknowledged;

    public async Task AcknowledgeRebuildAsync(int node)
    {
        // The call may succeed even if its answer is lost.
        silos.Halts.Acknowledged(node);
        await _cluster.RetryAsync(() => Admin.AcknowledgeRebuildAsync(node, Who, CancellationToken.None));
    }

    /// <summary>Cancels the operations that would block a forced election, as its rejection advises.</summary>
    public async Task CancelAllAsync()
    {
        try
        {
            OperationHistory history = await Admin.OperationsAsync();
            await Task.WhenAll(
                history
                    .Operations.Where(o => !o.HasEnded)
                    .Select(o => ClusterTasks.IsRefusedAsync(Admin.CancelOperationAsync(o.Request.Id, Who)))
            );
            await _cluster.DelayAsync(1_000);
        }
        catch (LatticeException e) when (ClusterTasks.IsExpected(e))
        {
            // Without a leader of the system group, no operation runs.
        }
    }

    /// <summary>Whether an operation is running. Fails the run if one has ended with a defect.</summary>
    public async Task<bool> IsBusyAsync()
    {
        OperationHistory history = await _cluster.RetryAsync(() => Admin.OperationsAsync());
        foreach (OperationReport report in history.Operations.Where(o => o.HasEnded && _counted.Add(o.Request.Id)))
        {
            _cluster.Coverage.Count($"operations: {report.Request.Kind} {(report.CancelledBy is null ? report.State : "cancelled")}");
            _cluster.Coverage.Count("operations: resumed on another node", report.Resumptions);
            if (report.Failure?.Contains("The slots stay in group", StringComparison.Ordinal) == true)
            {
                _cluster.Coverage.Count("operations: moves of slots ended by a cancellation");
            }

            if (report.Failure?.Contains("An unexpected error", StringComparison.Ordinal) == true)
            {
                throw new SimulationFailure($"'{report.Request.Title}' failed: {report.Failure}");
            }
        }

        return history.JournalFailure is not null || history.Operations.Any(o => !o.HasEnded);
    }

    private OperationRequest Draw()
    {
        int node = random.Pick(_cluster.Machines).Id;
        uint[] groups = [.. _cluster.Groups.Skip(1)];
        (uint group, uint other) = (random.Pick(groups), random.Pick(groups));
        return random.Next(14) switch
        {
            < 4 when groups.Length < 6 => Request(OperationKind.SplitGroup, 0) with { Group = group },
            < 8 => Request(OperationKind.MergeGroups, 0) with { Group = group, Into = other },
            8 => Request(OperationKind.MoveGroup, node) with { Group = group, ToNode = random.Pick(_cluster.Machines).Id },
            9 => Request(OperationKind.Rebalance, 0),
            10 => Request(OperationKind.TransferLeadership, node),
            11 => Request(random.Pick([OperationKind.BalanceLeaders, OperationKind.PauseBalancing, OperationKind.ResumeBalancing]), 0),
            12 when _cluster.LeaderOf(0, out _)?.Configuration.Voters.Count > 3 => Request(OperationKind.RemoveNode, node),
            _ => Request(OperationKind.AddNode, node),
        };
    }

    private OperationRequest Request(OperationKind kind, int node) =>
        new()
        {
            Id = random.NextGuid(),
            Kind = kind,
            Node = node,
            Address = SimulatedNode.AddressOf(node),
            Who = Who,
            Title = $"{kind} {node}",
        };
}
