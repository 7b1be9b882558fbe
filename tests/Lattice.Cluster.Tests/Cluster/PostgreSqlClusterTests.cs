using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Silo.Configuration;
using Lattice.Silo.Membership;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.Cluster;

[Full(Part.Membership)]
public sealed class PostgreSqlClusterTests
{
    [Fact]
    public async Task Reads_and_writes_continue_without_PostgreSQL_and_a_node_starts_when_it_returns()
    {
        using var server = new PrivatePostgreSql();
        await using var cluster = new InProcessCluster(
            database: new MembershipSettings(MembershipProvider.PostgreSql, server.NewDatabase())
        );
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync();
        await using var load = new Writers(client, 8);
        await load.UntilMoreAsync(100);

        server.Stop();
        await Eventually.HoldsAsync(
            () =>
                cluster.Nodes.All(node =>
                    !((MovableMembershipTable)cluster[node].Services.GetRequiredService<IMembershipTable>()).IsReachable
                ),
            TimeSpan.FromSeconds(30),
            "every silo has noticed"
        );
        await load.UntilMoreAsync(300);
        await cluster.StopAsync(3);
        await load.UntilMoreAsync(300);
        server.Start();
        await cluster.StartAsync(3);
        await cluster.WaitUntilLedAsync();
        await load.UntilMoreAsync(100);

        await load.VerifyAsync();
        await using LatticeClient through3 = await cluster.ConnectAsync(3);
        await InProcessCluster.WaitForStatusAsync(
            through3,
            s => s.Nodes.Count == 3 && s.Nodes.All(n => n.Reachable),
            "the node that started sees all others"
        );
    }
}
