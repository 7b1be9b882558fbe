using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Embedded.Security;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.Requests;

/// <summary>Status and administration over the connection that also carries reads and writes.</summary>
public sealed class CallTests(SharedNode shared) : IClassFixture<SharedNode>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Administration_works_through_a_forwarded_port_and_without_an_Orleans_connection()
    {
        InProcessCluster cluster = shared.Cluster;
        using var link = new SlowLink(cluster.Settings(1).Self.Gateway, bytesPerSecond: 1 << 30, hasOtherPort: true);
        await using LatticeClient client = await ConnectAsync(link.Address);
        LatticeAdminClient admin = client.Administration;

        ClusterStatus status = await admin.StatusAsync();
        Assert.Equal(("test", 1), (status.Name, status.AnsweredBy));
        Assert.True(status.Nodes.Single().Reachable);
        Assert.NotEmpty(status.Nodes[0].Groups);
        Assert.NotEmpty((await admin.TraceAsync(last: 10)).Events);
        Assert.Empty((await admin.IncidentsAsync()).Incidents);
        await Assert.ThrowsAsync<LatticeAdminException>(() => admin.DrillAsync(1, "memory", 1, "a test"));
        await Assert.ThrowsAsync<LatticeAdminException>(() => admin.StopNodeAsync(9));
        await Assert.ThrowsAsync<LatticeAdminException>(() => admin.CancelOperationAsync(Guid.NewGuid(), "a test"));
        await Assert.ThrowsAsync<LatticeAdminException>(() => admin.RevokeTokenAsync("shop", "a test"));
        Assert.Null((await admin.VerifyAsync(1, begin: true)).Failure);
        Assert.Equal(TokenOutcome.NotSupported, (await admin.TokensAsync()).Outcome);
        Assert.Null(await admin.FindOperationAsync(Guid.NewGuid()));

        var backup = Guid.NewGuid();
        Assert.Null((await admin.OpenBackupAsync(1, backup, "a test")).Refusal);
        Assert.NotEmpty((await InProcessCluster.FirstBytesAsync(client, backup)).Pieces);
        await admin.CloseBackupAsync(1, backup, isWhole: false);
        Assert.All(link.FirstBytes, beginning => Assert.Equal("LATTICEC", beginning));
    }

    [Theory]
    [InlineData(true, "Update the application's packages")]
    [InlineData(false, "Upgrade the cluster first")]
    public async Task A_client_and_a_node_of_distant_versions_say_which_one_to_upgrade(bool isClientOlder, string remedy)
    {
        string node = shared.Cluster.Settings(1).Self.Gateway;
        using GreetingLink link = isClientOlder ? GreetingLink.FromOlderClient(node) : GreetingLink.ToOlderNode(node);

        LatticeAccessException refused = await Assert.ThrowsAsync<LatticeAccessException>(() => ConnectAsync(link.Address));

        Assert.Contains(remedy, refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_call_needs_its_role()
    {
        using var folder = new TestFolder();
        var file = new TokenFile(folder.File("tokens.json"));
        DateTimeOffset now = DateTimeOffset.UtcNow;
        string reader = file.Create("reader", LatticeRole.Read, expires: null, now);
        string writer = file.Create("writer", LatticeRole.Write, expires: null, now);
        string operators = file.Create("operator", LatticeRole.Admin, expires: null, now);
        await using var cluster = new InProcessCluster(nodes: 1);
        NodeSettings settings = cluster.Settings(1);
        await using InProcessNode node = await InProcessNode.StartAsync(
            settings with
            {
                Security = new SecuritySettings(file.Path, "", "", null, HttpSecurity.Plain),
            }
        );

        LatticeAccessException refused = await Assert.ThrowsAsync<LatticeAccessException>(() => ConnectAsync(settings.Self.Gateway));
        Assert.Equal(AccessRefusal.TokenMissing, refused.Refusal);
        foreach (string token in (string[])[reader, writer])
        {
            await using LatticeClient client = await ConnectAsync(settings.Self.Gateway, token);
            Assert.Equal(1, (await client.Administration.StatusAsync()).AnsweredBy);
            refused = await Assert.ThrowsAsync<LatticeAccessException>(() => client.Administration.DrillAsync(1, "memory", 1, "me"));
            Assert.Equal(AccessRefusal.RoleTooLow, refused.Refusal);
            Assert.Contains("INodeGrain.Drill", refused.Message, StringComparison.Ordinal);
            await Assert.ThrowsAsync<LatticeAccessException>(() => client.Administration.OperationsAsync());
            await Assert.ThrowsAsync<LatticeAccessException>(() => client.Administration.TokensAsync());
        }

        await using LatticeClient admin = await ConnectAsync(settings.Self.Gateway, operators);
        OperationReport begun = await admin.Administration.StartOperationAsync(
            new OperationRequest
            {
                Id = Guid.NewGuid(),
                Kind = OperationKind.Snapshot,
                Node = 1,
                Who = "anna",
                Title = "a snapshot",
            }
        );
        Assert.Null(begun.Refusal);
        await Eventually.HoldsAsync(
            () => admin.Administration.OperationsAsync(),
            history =>
                history.Events.Any(e => e.Who == "anna (token 'operator')" && e.Event == "began")
                && history.Events.Any(e => e.Who == "token 'reader'" && e.Event == "denied" && e.What == "INodeGrain.Drill"),
            Timeout,
            "the audit trail has the operation with its token, and the rejected call"
        );
    }

    [Fact]
    public async Task An_oversized_call_is_rejected_at_once_and_the_connection_stays_open()
    {
        InProcessCluster cluster = shared.Cluster;
        await using LatticeClient client = await cluster.ConnectAsync();

        LatticeRequestException refused = await Assert.ThrowsAsync<LatticeRequestException>(() =>
            client.Administration.DrillAsync(1, new string('x', CallRequest.MaxBytes), 1, "a test")
        );

        Assert.Contains($"at most {CallRequest.MaxBytes}", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, (await client.Administration.StatusAsync()).AnsweredBy);
    }

    private static Task<LatticeClient> ConnectAsync(string gateway, string? token = null)
    {
        var options = new LatticeClientOptions
        {
            ClusterName = "test",
            RequestTimeout = Timeout,
            Token = token,
        };
        options.Gateways.Add(gateway);
        return LatticeClient.ConnectAsync(options);
    }
}
