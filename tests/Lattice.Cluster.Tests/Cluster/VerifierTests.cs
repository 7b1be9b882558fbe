using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Core.Replication;
using Lattice.Core.Verification;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Node.Verifiers;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

/// <summary>Results of the verifiers survive the loss of the nodes on which they run.</summary>
public sealed class VerifierTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_verifiers_compare_all_replicas_under_load()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await using var load = new Writers(client, 4);
        await load.UntilMoreAsync(50);

        ClusterStatus first = await InProcessCluster.WaitForStatusAsync(
            client,
            status => Reports(status).Where(AllAgree).Select(r => r.Group).Distinct().Count() == 3,
            "every group's replicas are seen to agree"
        );
        await load.UntilMoreAsync(200);

        // A former leader of the group has a report, too.
        ulong before = Reports(first).Where(r => r.Group == 1).Max(r => r.AgreedIndex);
        await InProcessCluster.WaitForStatusAsync(
            client,
            status => Reports(status).Any(r => r.Group == 1 && AllAgree(r) && r.AgreedIndex > before),
            "they are seen to agree at a later entry"
        );
        await load.VerifyAsync();

        Assert.All(first.Nodes, node =>
            Assert.All(node.Groups, group => Assert.Equal(("Agrees", true), (group.Verification, group.Serves)))
        );
        Assert.Empty((await client.Administration.IncidentsAsync()).Incidents);
    }

    [Fact]
    public async Task A_node_with_verification_enabled_again_is_confirmed_by_nodes_without_it()
    {
        await using var cluster = new InProcessCluster { Verifies = false };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(2, 3);
        await using var load = new Writers(client, 4);
        await load.UntilMoreAsync(50);

        cluster.Verifies = true;
        await cluster.StopAsync(1);
        await cluster.StartAsync(1);
        await Eventually.HoldsAsync(
            () => cluster[1].Host.Status().Replicas.All(r => r.Verification == VerificationState.Agrees),
            TimeSpan.FromSeconds(60),
            "all replicas of node 1 are confirmed"
        );
        await load.VerifyAsync();
    }

    [Fact]
    public async Task A_read_on_an_isolated_node_fails_without_waiting_for_the_others()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await Task.WhenAll(cluster.Nodes.Select(cluster.StopAsync));

        await cluster.StartAsync(1);
        byte[] query = QueryBatch.EncodeGets(["key"u8.ToArray()]);
        Outcome outcome = await cluster[1].Host.QueryAsync(1, query, linearizable: true).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(OutcomeKind.NotLeader, outcome.Kind);
    }

    [Fact]
    public async Task An_incident_survives_the_node_that_recorded_it_and_ends_when_the_halted_one_returns()
    {
        await using var cluster = new InProcessCluster();
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await cluster.StopAsync(3);
        cluster[1]
            .Services.GetRequiredService<HaltNotices>()
            .Add(
                new Incident
                {
                    Id = "report-of-node3",
                    At = DateTimeOffset.UtcNow,
                    Group = 1,
                    Kind = IncidentKind.Halt,
                    Nodes = [3],
                    Class = "memory-corruption",
                    Report = "divergence-report.json",
                    ProcessStartedAt = DateTimeOffset.UtcNow,
                }
            );
        await IncidentAsync(client, open: true);
        await InProcessCluster.WaitForStatusAsync(
            client,
            status => Reports(status).Any(r => r.OpenIncidents.Any(i => i.Nodes.Contains(3))),
            "the status names the halted node"
        );
        SystemRecordStore records = cluster[2].Services.GetRequiredService<SystemRecordStore>();
        await Eventually.HoldsAsync(
            () => records.ReadAsync("grains/incidents/verifier/1", Timeout),
            record => record is { Revision: > 0 },
            Timeout,
            "the incident is stored"
        );

        await cluster.StopAsync(1);
        await cluster.StartAsync(1);
        await IncidentAsync(client, open: true);
        await cluster.StopAsync(2);
        await cluster.StartAsync(2);
        await IncidentAsync(client, open: true);

        await cluster.StartAsync(3);
        Incident over = await IncidentAsync(client, open: false);
        Assert.Contains("restarted", over.Outcome, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_drill_is_in_the_audit_log()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();

        LatticeAdminException thrown = await Assert.ThrowsAsync<LatticeAdminException>(() =>
            client.Administration.DrillAsync(1, "memory", 1, "tester@here")
        );

        OperationHistory history = await Eventually.HoldsAsync(
            () => client.Administration.OperationsAsync(),
            h => h.Events.Count > 0,
            Timeout,
            "the audit knows of it"
        );
        AuditEvent refused = Assert.Single(history.Events);
        Assert.Equal(("tester@here", "drill 1 memory --group 1", "refused"), (refused.Who, refused.What, refused.Event));
        Assert.Equal(thrown.Message, refused.Detail);
    }

    private static List<VerifierReport> Reports(ClusterStatus status) => [.. status.Nodes.SelectMany(n => n.Verifiers)];

    private static bool AllAgree(VerifierReport report) => report is { Verdict: "Agree", NotCompared.Count: 0, Compared.Count: 3 };

    private static async Task<Incident> IncidentAsync(LatticeClient client, bool open) =>
        (
            await Eventually.HoldsAsync(
                () => client.Administration.IncidentsAsync(),
                history => history.Incidents is [{ Id: "report-of-node3" } incident] && incident.IsOpen == open,
                Timeout,
                $"the incident is known and {(open ? "open" : "over")}"
            )
        ).Incidents[0];
}
