using System.Globalization;
using Lattice.Client;
using Lattice.Core.Consensus;
using Lattice.Core.Hosting;
using Lattice.Grains;
using Lattice.Node.Backup;
using Lattice.Node.Operations;
using Lattice.Node.Status;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Operators can correct and cancel pending operations.</summary>
public sealed class OperationTests
{
    private const string Wrong = "127.0.0.1:1";
    private const string Right = "127.0.0.1:2";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_wrong_add_node_can_be_corrected_cancelled_and_removed_while_the_node_is_unreachable()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        OperationReport wrong = await BeginAsync(client, OperationKind.AddNode, Wrong);
        await WaitingAsync(client, wrong);

        // The next command corrects the address.
        OperationReport right = await BeginAsync(client, OperationKind.AddNode, Right);
        Assert.Equal(wrong.Request.Title, right.Facts["corrected"]);
        Assert.True((await client.Administration.FindOperationAsync(wrong.Request.Id))!.HasEnded);
        await WaitingAsync(client, right);

        // Cancels the operation.
        await client.Administration.CancelOperationAsync(right.Request.Id, "anna");
        OperationReport cancelled = await EndAsync(client, right);
        Assert.Equal($"It was cancelled by anna. Node 9 had not joined; the cluster no longer expects it at {Right}.", cancelled.Failure);

        // Removing the node cancels the operation, too.
        OperationReport again = await BeginAsync(client, OperationKind.AddNode, Wrong);
        await WaitingAsync(client, again);
        OperationReport removed = await EndAsync(client, await BeginAsync(client, OperationKind.RemoveNode, ""));
        Assert.Equal((OperationState.Done, null), (removed.State, removed.Failure));
        Assert.True((await client.Administration.FindOperationAsync(again.Request.Id))!.HasEnded);
    }

    [Fact]
    public async Task A_cancelled_backup_sends_no_more_data()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        var id = Guid.NewGuid();
        Assert.Null((await client.Administration.OpenBackupAsync(1, id, "anna")).Refusal);
        OperationReport backup = (
            await Eventually.HoldsAsync(
                () => client.Administration.FindOperationAsync(id),
                o => o is not null,
                Timeout,
                "the backup is journaled"
            )
        )!;

        await client.Administration.CancelOperationAsync(id, "ben");
        Assert.Equal(
            "It was cancelled by ben. Node 1 has cancelled the task and removed incomplete files.",
            (await EndAsync(client, backup)).Failure
        );
        Assert.Contains(
            "an operator cancelled it",
            (await client.Administration.ReadBackupAsync(1, id, 0)).Failure!,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_add_node_that_replaces_a_pending_remove_node_is_accepted_for_a_member()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        IOperation adding = cluster[1]
            .Services.GetRequiredService<OperationCatalog>()
            .Find(
                new OperationRequest
                {
                    Id = Guid.NewGuid(),
                    Kind = OperationKind.AddNode,
                    Node = 1,
                    Address = cluster.Settings(1).Self.Address,
                    Who = "anna",
                    Title = "add-node 1",
                }
            )!;

        Assert.Equal(
            "Node 1 is already a member of all groups. Nothing was done.",
            (await adding.PlanAsync(isCorrection: false, CancellationToken.None)).Refusal
        );
        Assert.Null((await adding.PlanAsync(isCorrection: true, CancellationToken.None)).Refusal);
    }

    [Fact]
    [Full(Part.Membership)]
    public async Task A_removed_node_is_not_ready_and_changes_no_catalog()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);
        ReplicaHost host = cluster[3].Host;
        var readiness = new Readiness(host, TimeProvider.System);
        await Eventually.HoldsAsync(readiness.FindObstacleAsync, obstacle => obstacle is null, Timeout, "node 3 is ready");
        CatalogStore catalog = cluster[3].Services.GetRequiredService<CatalogStore>();

        await EndAsync(client, await BeginAsync(client, OperationKind.RemoveNode, "", node: 3));

        await Eventually.HoldsAsync(() => host.StatusOf(0)!.Role == RaftRole.Removed, Timeout, "node 3 knows of its removal");
        Assert.NotNull(await readiness.FindObstacleAsync());
        OperationFailedException refusal = await Assert.ThrowsAsync<OperationFailedException>(() => catalog.ChangeAsync(_ => null));
        Assert.Contains("not a member", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_without_data_gives_no_backup()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync(1);

        BackupTicket ticket = await cluster[1].Services.GetRequiredService<BackupService>().OpenAsync(Guid.NewGuid(), "anna", null);

        Assert.StartsWith("Node 1 has no data yet.", ticket.Refusal, StringComparison.Ordinal);
    }

    [Fact]
    [Full(Part.Scaling)]
    public async Task Cancelled_operations_leave_a_node_in_all_groups_or_in_none()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);

        OperationReport removing = await BeginAsync(client, OperationKind.RemoveNode, "", node: 3);
        await client.Administration.CancelOperationAsync(removing.Request.Id, "anna");
        string outcome = (await EndAsync(client, removing)).Failure!;

        // The removal may have completed before the cancellation.
        bool isMember = outcome == "It was cancelled by anna. Node 3 is a member of all groups.";
        Assert.True(
            isMember
                || outcome.StartsWith(
                    "It was cancelled by anna. Node 3 had already left all groups and stays removed.",
                    StringComparison.Ordinal
                ),
            outcome
        );
        Assert.All(cluster[1].Host.Status().Replicas, replica => Assert.Equal(isMember, replica.Configuration.IsMember(3)));
        if (isMember)
        {
            OperationReport removed = await EndAsync(client, await BeginAsync(client, OperationKind.RemoveNode, "", node: 3));
            Assert.True(removed.State == OperationState.Done, removed.Failure);
        }

        await cluster.StopAsync(3);
        await cluster.StartAsync(3);
        OperationReport adding = await BeginAsync(client, OperationKind.AddNode, cluster.Settings(3).Self.Address, node: 3);
        await Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(adding.Request.Id),
            o => o!.Steps[3].State != OperationState.Waiting,
            Timeout,
            "the node is taken into groups"
        );
        await client.Administration.CancelOperationAsync(adding.Request.Id, "anna");
        Assert.StartsWith(
            "It was cancelled by anna. Node 3 is removed from all groups",
            (await EndAsync(client, adding)).Failure,
            StringComparison.Ordinal
        );
        Assert.All(cluster[1].Host.Status().Replicas, replica => Assert.False(replica.Configuration.IsMember(3)));
    }

    internal static OperationRequest Request(OperationKind kind, string address, int node) =>
        new()
        {
            Id = Guid.NewGuid(),
            Kind = kind,
            Node = node,
            Address = address,
            Who = "anna",
            Title = string.Create(CultureInfo.InvariantCulture, $"{kind} {node} {address}"),
        };

    internal static async Task<OperationReport> BeginAsync(LatticeClient client, OperationKind kind, string address, int node = 9)
    {
        OperationReport begun = await client.Administration.StartOperationAsync(Request(kind, address, node));
        Assert.Null(begun.Refusal);
        return begun;
    }

    private static Task<OperationReport?> WaitingAsync(LatticeClient client, OperationReport begun) =>
        Eventually.HoldsAsync(
            () => client.Administration.FindOperationAsync(begun.Request.Id),
            o => o!.Steps[2].State == OperationState.Running,
            Timeout,
            "the node is waited for"
        );

    internal static async Task<OperationReport> EndAsync(LatticeClient client, OperationReport begun) =>
        (
            await Eventually.HoldsAsync(
                () => client.Administration.FindOperationAsync(begun.Request.Id),
                o => o!.HasEnded,
                Timeout,
                "the operation ends"
            )
        )!;
}
