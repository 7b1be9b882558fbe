using System.Net;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Manual;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Etcd;

[Full(Part.Etcd)]
public sealed class PatroniTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_standby_takes_over_with_all_acknowledged_rows_while_nodes_fail()
    {
        // Patroni runs as another user than the nodes.
        using var nodes = new EtcdNodes(extra: "[security]\ninsecure = true\n");
        TestCluster cluster = nodes.Cluster;
        cluster.WaitUntilHealthy();
        using var pair = new PatroniPair(new("a", nodes.Endpoints), new("b", nodes.Endpoints), output);
        pair.Start(nodes.Endpoints);

        // The primary keeps its role when Lattice's leader is killed.
        int leader = cluster.KillLeader();
        pair.WaitForWrites();
        Assert.True(pair.A.IsPrimary, pair.A.Log);
        pair.FailOver(pair.B, pair.A.Kill, pair.A.Start);
        cluster.Start(leader);
        cluster.WaitUntilHealthy();
        pair.WaitForStandby(nodes.Endpoints, "a");

        // A paused node answers neither nodes nor clients, and later continues with its old deadlines of the leases.
        leader = cluster.LoseLeader(node => node.Pause());
        pair.FailOver(pair.A, pair.B.Kill, pair.B.Start);
        cluster[leader].Resume();
        pair.WaitForWrites();

        await pair.VerifyAsync(pair.A);
    }

    [Fact]
    public async Task A_primary_whose_only_node_is_cut_off_steps_down_before_the_standby_takes_over()
    {
        await using ManualCluster cluster = await ManualCluster.StartInsecureAsync(output, apart: 3, pace: TimeSpan.FromSeconds(1));
        using MachinePortForwarder majority = Serve(cluster, 1);
        using MachinePortForwarder minority = Serve(cluster, 3);
        cluster.Shell("lattice admin transfer-leadership 3");
        PatroniMember primary = new("a", minority.Address, findsOtherNodes: false);
        using var pair = new PatroniPair(primary, new("b", majority.Address, findsOtherNodes: false), output);
        pair.Start(majority.Address);
        pair.WaitForWrites();

        // The former leader still answers the primary, but must not renew its lease.
        pair.FailOver(pair.B, cluster.Machine.Cut, Heal);

        await pair.VerifyAsync(pair.B);

        // Patroni 3.0.2 overwrites the leader key without a condition if an outdated read names it as the leader.
        // So the former primary may see its node again only when that has caught up.
        void Heal()
        {
            Assert.False(pair.A.IsPrimary, pair.A.Log);
            pair.A.Kill();
            cluster.Machine.Join();
            cluster.WaitUntilHealthy();
            pair.A.DeleteData();
            pair.A.Start();
        }
    }

    /// <summary>Restarts a node with the etcd endpoint, and forwards it.</summary>
    private static MachinePortForwarder Serve(ManualCluster cluster, int node)
    {
        var address = new IPEndPoint(cluster.Machine.AddressOf(node), 2379);
        cluster.Shell($"edit /etc/lattice/node{node}.toml 'etcd.address=\"{address}\"' && systemctl restart lattice@{node}");
        cluster.WaitUntilHealthy();
        return new MachinePortForwarder(cluster.Machine, node, address);
    }
}
