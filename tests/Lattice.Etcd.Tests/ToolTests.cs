using System.Collections.Concurrent;
using dotnet_etcd;
using Etcdserverpb;
using Grpc.Core;

namespace Lattice.Etcd.Tests;

/// <summary>etcd's clients work unchanged.</summary>
public sealed class ToolTests(OneNode node) : IClassFixture<OneNode>
{
    private string Url => node.Etcd.Url;

    [Theory]
    [InlineData("put k/1 one; put k/2 two; get --prefix k/ --order DESCEND", "k/2\ntwo\nk/1\none")]
    [InlineData("put d gone; del d --prev-kv", "1\nd\ngone")]
    [InlineData("compaction 1", "compacted revision 1")]
    [InlineData("lock job echo inside", "inside")]
    [InlineData("member list", "1, started, node-1, lattice://127.0.0.1:")]
    [InlineData("endpoint health --cluster", "is healthy")]
    [InlineData("put s 1; endpoint hashkv; endpoint status", "true, false")]
    [InlineData("alarm list; alarm disarm; defrag", "Finished defragmenting")]
    [InlineData("user add name:password; user list; role add read; role grant-permission read read k; role get read", "KV Read")]
    [InlineData("auth disable", "Authentication Disabled")]
    [Full(Part.Etcd)]
    [Promise]
    public async Task Etcdctl_runs(string commands, string expected)
    {
        string output = "";
        foreach (string command in commands.Split("; "))
        {
            output = await Tool.EtcdctlAsync(Url, command);
        }

        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("member remove 1", "lattice admin remove-node")]
    [Full(Part.Etcd)]
    [Promise]
    public async Task Etcdctl_names_the_replacement_of(string command, string expected) =>
        Assert.Contains(expected, await Tool.EtcdctlAsync(Url, command, succeeds: false), StringComparison.Ordinal);

    [Fact]
    [Full(Part.Etcd)]
    [Promise]
    public async Task Etcdctl_watches_transactions_and_leases()
    {
        using Tool watch = Tool.Etcdctl(Url, $"watch w --rev {await node.Etcd.PutAsync("w", "1")}");
        Assert.Equal("SUCCESS\nOK", await Tool.EtcdctlAsync(Url, "txn", input: "value(\"w\") = \"1\"\n\nput w 2\n\n\n"));
        string lease = (await Tool.EtcdctlAsync(Url, "lease grant 3600")).Split(' ')[1];
        await Etcdctl_runs($"put w 3 --lease {lease}; lease keep-alive --once {lease}; lease timetolive --keys {lease}", "keys([w])");
        await Etcdctl_runs("lease list", lease);
        await Etcdctl_runs($"lease revoke {lease}", "revoked");

        await watch.PrintsAsync("PUT\nw\n1\nPUT\nw\n2\nPUT\nw\n3\nDELETE\nw");
    }

    [Fact]
    [Full(Part.Etcd)]
    [Promise]
    public async Task Etcdctl_is_elected_after_a_leader_of_the_election_service()
    {
        var election = new V3Electionpb.Election.ElectionClient(node.Etcd.Channel);
        using var leaders = election.Observe(new() { Name = Bytes("e") });
        var won = await election.CampaignAsync(
            new()
            {
                Name = Bytes("e"),
                Lease = await node.Etcd.GrantAsync(),
                Value = Bytes("first"),
            }
        );
        using Tool second = Tool.Etcdctl(Url, "elect e second");
        Assert.Equal(Bytes("first"), (await leaders.ResponseStream.NextAsync()).Kv.Value);

        await election.ResignAsync(new() { Leader = won.Leader });

        await second.PrintsAsync("second");
        Assert.Equal(Bytes("second"), (await leaders.ResponseStream.NextAsync()).Kv.Value);
    }

    [Fact]
    public async Task Lattices_client_has_the_same_keys()
    {
        await using Client.LatticeClient client = await node.Cluster.Nodes.ConnectAsync();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(i => node.Etcd.PutAsync($"own/{i}", new string('x', 600_000))));
        long revision = await client.Etcd.PutAsync("own/3", Enumerable.Repeat((byte)0xfb, (47 << 10) - 5).ToArray());

        Assert.Equal(4, await client.Etcd.ScanPrefixAsync("own/").CountAsync());
        Assert.False(await client.Etcd.CompareAndSetAsync("own/3", 0, Bytes("no").Memory));
        Assert.True(await client.Etcd.CompareAndSetAsync("own/3", revision, Bytes("yes").Memory));
        Assert.Equal(Bytes("yes"), (await node.Etcd.GetAsync("own/3"))!.Value);
        Assert.True(await client.Etcd.GetAsync("own/3") is { Text: "yes", Version: 2 });
        Assert.Equal((true, false), (await client.Etcd.DeleteAsync("own/3"), await client.Etcd.DeleteAsync("own/3")));
        await Assert.ThrowsAsync<Client.LatticeException>(() => client.Etcd.GetAsync(""));
    }

    [Fact]
    public async Task Dotnet_etcd_reads_writes_watches_and_locks()
    {
        using var client = new EtcdClient(Url, configureChannelOptions: options => options.Credentials = ChannelCredentials.Insecure);
        var seen = new ConcurrentQueue<Mvccpb.Event>();
        long first = (await client.PutAsync("net/count", "0")).Header.Revision;
        var request = new WatchRequest
        {
            CreateRequest = new() { Key = Bytes("net/count"), StartRevision = first },
        };
        await client.WatchAsync(request, (WatchResponse response) => response.Events.ToList().ForEach(seen.Enqueue));

        await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(async _ =>
                {
                    long lease = (await client.LeaseGrantAsync(new LeaseGrantRequest { TTL = 3600 })).ID;
                    var held = await client.LockAsync(new V3Lockpb.LockRequest { Name = Bytes("mutex"), Lease = lease });
                    await client.PutAsync("net/count", $"{int.Parse(await client.GetValAsync("net/count"), provider: null) + 1}");
                    await client.UnlockAsync(held.Key.ToStringUtf8());
                })
        );

        Assert.Equal("20", (await client.GetRangeValAsync("net/"))["net/count"]);
        Assert.Equal(1, (await client.DeleteRangeAsync("net/")).Deleted);
        await Eventually.HoldsAsync(() => seen.Count == 22, Deadline, "the watcher has all events");
    }

    [Fact]
    [Full(Part.Etcd)]
    [Promise]
    public async Task Etcd3gw_reads_writes_watches_and_locks()
    {
        Tool.Require("/usr/lib/python3/dist-packages/etcd3gw");
        string script = $"""
            import etcd3gw
            c = etcd3gw.client(host='127.0.0.1', port={new Uri(Url).Port})
            assert c.status()['version'] and len(c.members()) == 1
            events, cancel = c.watch_prefix('py/')
            lease = c.lease(ttl=3600)
            assert c.create('py/a', '1') and not c.create('py/a', '2') and c.replace('py/a', '1', '3')
            assert c.put('py/b', '4', lease) and lease.keys() == [b'py/b'] and lease.refresh() == 3600
            assert [value for value, _ in c.get_prefix('py/', sort_order='descend')] == [b'4', b'3']
            assert lease.revoke() and c.get('py/b') == [] and c.delete('py/a')
            assert [next(events)['kv'].get('value') for _ in range(5)] == [b'1', b'3', b'4', None, None]
            with c.lock('py', ttl=3600) as lock:
                assert lock.is_acquired() and not c.lock('py').acquire()
            cancel()
            """;
        using var python = new Tool("python3", ["-c", script]);
        await python.CompleteAsync();
    }
}
