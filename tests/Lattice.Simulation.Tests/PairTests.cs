using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Simulation.Cluster;

namespace Lattice.Simulation.Tests;

/// <summary>Each event in the life of a cluster meets times to live, leases, a lock, a watch, transactions and a backup.</summary>
public sealed class PairTests
{
    private static readonly TimeSpan Short = TimeSpan.FromSeconds(100);
    private static readonly TimeSpan Long = TimeSpan.FromHours(1);

    private readonly ClientScenario _s = new();
    private readonly List<string> _seen = [];
    private bool _isOver;

    [Theory]
    [InlineData("restore")]
    [InlineData("split")]
    [InlineData("merge")]
    [InlineData("failover")]
    [InlineData("full disk")]
    [InlineData("wrong clock")]
    [InlineData("shutdown")]
    public void An_event_takes_nothing_from_the_features_in_use(string happening)
    {
        _s.Run(() => _s.DelayAsync(20_000));
        string[] counters = [_s.KeysOf(1, "n/").First(), _s.KeysOf(2, "n/").First()];
        (Task? watch, Task? transfers, LatticeLock? held) = (null, null, null);
        _s.Run(async () =>
        {
            await WriteAsync("short/", Short);
            await WriteAsync("long/", Long);
            held = await _s.Client.LockAsync("job", new() { TimeToLive = TimeSpan.FromMinutes(3) });
            watch = WatchAsync(counters[0], await _s.Client.GetWatchTokenAsync(KeyRange.Key(counters[0])));
            transfers = TransferAsync(counters);
            await _s.DelayAsync(1_000);
        });

        Happen(happening);

        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            _isOver = true;
            await transfers!;
            Assert.Equal((16, 16), (await CountAsync("short/"), await CountAsync("long/")));
            Assert.Equal(BackupDoubts.None, await _s.Client.CreateBarrier().RunAsync(TakeSnapshots, TimeSpan.FromSeconds(10), default));
        });
        _s.Run(async () =>
        {
            await _s.DelayAsync(Short.TotalMilliseconds);
            Assert.Equal((0, 16), (await CountAsync("short/"), await CountAsync("long/")));
            Assert.False(held!.Lost.IsCancellationRequested);
            Assert.Null(await _s.Connect().TryLockAsync("job", TimeSpan.Zero));
            string count = (await _s.Client.GetAsync(counters[0]))!.Text;
            Assert.Equal(count, (await _s.Client.GetAsync(counters[1]))!.Text);
            if (happening == "restore")
            {
                Assert.IsType<LatticeWatchExpiredException>(watch!.Exception?.InnerException);
                return;
            }

            Assert.Equal(Enumerable.Range(1, int.Parse(count, provider: null)).Select(n => $"{n}"), _seen);
        });
    }

    private void Happen(string happening)
    {
        List<Machine> machines = [.. _s.Cluster.Machines];
        Machine leader = _s.Cluster[_s.Cluster.LeaderOf(_s.Clock, 1)];
        switch (happening)
        {
            case "restore":
                NodeBackup? backup = null;
                _s.Run(() =>
                    _s
                        .Client.CreateBarrier()
                        .RunAsync(
                            async () =>
                            {
                                await _s.DelayAsync(500);
                                backup = NodeBackup.Take(leader.Process!);
                                return await TakeSnapshots();
                            },
                            TimeSpan.Zero,
                            default
                        )
                );
                _s.Run(() => _s.DelayAsync(1_000));
                _s.ReplaceAll(backup!.Restore);
                break;
            case "split" or "merge":
                _s.Order((c, members) => happening == "split" ? ShardPlan.Split(c, 1, null, members, 1) : ShardPlan.Merge(c, 1, 2, 1));
                _s.Until(() => _s.Cluster.Catalog.LastMove == 1);
                break;
            case "failover":
                _s.Cluster.ProcessDied(leader, "killed");
                break;
            case "full disk":
                machines.ForEach(machine => machine.Disk.Capacity = machine.Disk.Used);
                _s.Until(() => machines.Any(machine => machine.Process?.Core.DiskFull == true));
                _s.Run(() => _s.DelayAsync(15_000));
                machines.ForEach(machine => machine.Disk.Capacity = long.MaxValue);
                break;
            case "wrong clock":
                leader.Clock.Skew = TimeSpan.FromDays(1);
                break;
            default:
                machines.ForEach(machine => machine.Process!.ShutDown());
                _s.Until(() => leader.Starts > 1);
                break;
        }
    }

    private Task<IEnumerable<(uint Group, ulong Applied)>> TakeSnapshots() =>
        Task.FromResult(
            _s.Cluster.Machines.SelectMany(machine => machine.Process!.Core.Replicas)
                .GroupBy(replica => replica.Group, (group, replicas) => (group, replicas.Max(replica => replica.Status.Applied.Index)))
        );

    /// <summary>Writes eight records with a time to live, and eight with a lease of that time.</summary>
    private async Task WriteAsync(string prefix, TimeSpan timeToLive)
    {
        ulong lease = await _s.Client.GrantLeaseAsync(timeToLive);
        for (int i = 0; i < 8; i++)
        {
            await _s.Client.PutAsync($"{prefix}{i}", "", timeToLive);
            await _s.Client.ExecuteAsync(
                new Command([], [Operation.PutWithLease(System.Text.Encoding.UTF8.GetBytes($"{prefix}leased-{i}"), default, lease)])
            );
        }
    }

    private async Task<int> CountAsync(string prefix) => await _s.Client.ScanPrefixAsync(prefix).CountAsync();

    private async Task WatchAsync(string key, WatchToken start)
    {
        await foreach (Change change in _s.Client.WatchAsync(KeyRange.Key(key), start))
        {
            _seen.Add(change.Record!.Text);
        }
    }

    private async Task TransferAsync(string[] counters)
    {
        for (; !_isOver; await _s.DelayAsync(100))
        {
            Task transfer = _s.Client.Transaction().Increment(counters[0]).Increment(counters[1]).CommitAsync();
            await transfer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.True(transfer.Exception?.InnerException is null or LatticeException);
        }
    }
}
