using System.Collections.Concurrent;
using Etcdserverpb;
using Grpc.Core;
using Lattice.Grains;

namespace Lattice.Etcd.Tests;

public sealed class ClusterTests
{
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
