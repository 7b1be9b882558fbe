using System.Collections.Concurrent;
using System.Diagnostics;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Etcd;

[Trait("Share", "Full")]
public sealed class PatroniTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    [Fact]
    public async Task The_standby_takes_over_with_all_acknowledged_rows_while_nodes_fail()
    {
        using var nodes = new EtcdNodes();
        TestCluster cluster = nodes.Cluster;
        cluster.WaitUntilHealthy();
        using PatroniMember a = new("a", nodes.Endpoints),
            b = new("b", nodes.Endpoints);
        a.Start();
        Until(() => a.IsPrimary);
        b.Start();
        nodes.Prints("get /service/test/sync", "\"sync_standby\":\"b\"");
        Assert.NotNull(a.Query("create table rows (id int)"));
        var acknowledged = new ConcurrentBag<string>();
        using var stop = new CancellationTokenSource();
        Task<int> monitor = RepeatAsync(_ => Assert.False(a.IsPrimary && b.IsPrimary && a.IsPrimary, "There are two primaries."));
        Task<int> writer = RepeatAsync(id =>
        {
            if ((a.Query($"insert into rows values ({id})") ?? b.Query($"insert into rows values ({id})")) is not null)
            {
                acknowledged.Add($"{id}");
            }
        });
        try
        {
            // The primary keeps its role when Lattice's leader is killed.
            int leader = cluster.LeaderOf(1);
            cluster[leader].Kill();
            WritesContinue();
            Assert.True(a.IsPrimary, a.Log);
            FailOver(a, b);
            cluster.Start(leader);
            cluster.WaitUntilHealthy();
            nodes.Prints("get /service/test/sync", "\"sync_standby\":\"a\"");

            // A paused node answers neither nodes nor clients, and later continues with its old deadlines of the leases.
            leader = cluster.LeaderOf(1);
            cluster[leader].Pause();
            FailOver(b, a);
            cluster[leader].Resume();
            WritesContinue();
        }
        finally
        {
            await stop.CancelAsync();
        }

        await writer;
        output.WriteLine($"{acknowledged.Count} rows acknowledged; {await monitor} checks for two primaries");
        Assert.True(a.IsPrimary, a.Log);
        Assert.Empty(acknowledged.Except(a.Query("select id from rows")!.Split('\n')));

        void Until(Func<bool> holds) => Eventually.Holds(holds, held => held, EtcdNodes.Deadline, () => $"{a.Log}\n{b.Log}", Pause);

        void WritesContinue()
        {
            int before = acknowledged.Count;
            Until(() => acknowledged.Count > before + 25);
        }

        void FailOver(PatroniMember primary, PatroniMember standby)
        {
            long began = Stopwatch.GetTimestamp();
            primary.Kill();
            Until(() => standby.IsPrimary);
            output.WriteLine($"The standby took over after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
            primary.Start();
            WritesContinue();
        }

        async Task<int> RepeatAsync(Action<int> step)
        {
            int count = 0;
            while (!stop.IsCancellationRequested)
            {
                await Task.Delay(Pause).ConfigureAwait(false);
                step(count++);
            }

            return count;
        }
    }
}
