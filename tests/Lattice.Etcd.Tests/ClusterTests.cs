using System.Collections.Concurrent;
using Etcdserverpb;
using Grpc.Core;
using Lattice.Embedded.Hosting;
using Lattice.Grains;
using Lattice.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Etcd.Tests;

public sealed class ClusterTests
{
    [Fact]
    public async Task The_endpoint_is_unhealthy_while_a_node_without_the_layer_leads()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(3, s =>
            s.Node == 3 ? s with { Etcd = s.Etcd with { Address = "" } } : s
        );
        await cluster.Nodes.StopAsync(3);
        cluster.Nodes.ConfigureSilo = silo => silo.Services.AddSingleton<IEtcdHost, MissingEtcd>();
        await cluster.Nodes.StartAsync(3);
        using var http = new HttpClient { BaseAddress = new Uri(cluster[1].Url) };

        foreach ((int leader, bool isHealthy) in (List<(int, bool)>)[(3, false), (2, true)])
        {
            await cluster.OperateAsync(
                OperationKind.TransferLeadership,
                r => r with { Node = leader },
                () => cluster.Nodes.Leads(leader, cluster.Group)
            );
            await Eventually.HoldsAsync(IsHealthyAsync, healthy => healthy == isHealthy, Deadline, $"the health with leader {leader}");
        }

        Assert.Contains("LatticeKv.Hosting", cluster.Nodes[3].Services.GetRequiredService<IEtcdHost>().Absence, StringComparison.Ordinal);

        async Task<bool> IsHealthyAsync()
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri("/health", UriKind.Relative));
            return answer.IsSuccessStatusCode;
        }
    }

    [Fact]
    public async Task Reads_and_a_watch_have_every_write_while_leaders_change_and_the_slot_moves()
    {
        // Node 3 has no endpoint, but has to be the sequencer while it leads.
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(3, s =>
            s.Node == 3 ? s with { Etcd = s.Etcd with { Address = "" } } : s
        );
        var acknowledged = new ConcurrentDictionary<long, string>();
        using var stop = new CancellationTokenSource();
        using var watch = await cluster[1].WatchAsync(new WatchCreateRequest { Key = Bytes("k") });
        Task[] writers = [.. Enumerable.Range(0, 4).Select(WriteAsync)];
        try
        {
            foreach (int leader in (int[])[1, 2, 3])
            {
                await cluster.OperateAsync(
                    OperationKind.TransferLeadership,
                    r => r with { Node = leader },
                    () => cluster.Nodes.Leads(leader, cluster.Group)
                );
                await WritesContinueAsync();
            }

            uint group = cluster.Group;
            await cluster.OperateAsync(
                OperationKind.MergeGroups,
                r => r with { Group = group, Into = 3 - group },
                () => cluster.Group != group
            );
            await WritesContinueAsync();
            await cluster.Nodes.StopAsync(3);
            await WritesContinueAsync();
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(writers);
        }

        var values = new List<string>();
        for (long last = acknowledged.Keys.Max(); values.Count + 2 <= last; )
        {
            foreach (Mvccpb.Event change in (await watch.ResponseStream.NextAsync()).Events)
            {
                Assert.Equal(values.Count + 2, change.Kv.ModRevision);
                values.Add(change.Kv.Value.ToStringUtf8());
            }
        }

        Assert.Distinct(values);
        Assert.All(acknowledged, write => Assert.Equal(write.Value, values[(int)write.Key - 2]));

        Task WritesContinueAsync()
        {
            int before = acknowledged.Count;
            return Eventually.HoldsAsync(() => acknowledged.Count > before + 50, Deadline, "writes continue");
        }

        async Task WriteAsync(int writer)
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                try
                {
                    long revision = await cluster[1 + (i % 2)].PutAsync("k", $"{writer}/{i}");
                    Assert.True(acknowledged.TryAdd(revision, $"{writer}/{i}"));
                    var read = new RangeRequest { Key = Bytes("k"), Serializable = writer % 2 == 0 };
                    Connection through = cluster[read.Serializable ? 1 + (i % 2) : 2 - (i % 2)];
                    Assert.True((await through.Kv.RangeAsync(read)).Kvs[0].ModRevision >= revision);
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
                {
                    // The outcome is unknown.
                    continue;
                }
            }
        }
    }
}
