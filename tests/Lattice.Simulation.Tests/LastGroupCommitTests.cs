using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>What the commit by the last group saves, and what it leaves behind. Times are those of the virtual clock.</summary>
public sealed class LastGroupCommitTests
{
    private const long MeanSync = 20 * VirtualClock.Millisecond;

    private readonly ClientScenario _s = new();

    private bool HasTransactions =>
        _s.Cluster.Machines.SelectMany(m => m.Process!.Core.Replicas).Any(r => r.Loop.State.SystemRecords.HasTransactions);

    [Fact]
    public void A_transaction_over_two_groups_takes_as_long_as_two_or_three_writes() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            (string low, string high) = (_s.KeysOf(1).First(), _s.KeysOf(2).First());
            (long write, long both) = (0, 0);
            for (int i = 0; i < 100; i++)
            {
                write += await TimeAsync(() => _s.Client.IncrementAsync(low));
                both += await TimeAsync(() => _s.Client.Transaction().Increment(low).Increment(high).CommitAsync());
                await _s.DelayAsync(100);
            }

            Assert.InRange((double)both / write, 1.5, 3);
        });

    [Theory]
    [InlineData(1U, 1)]
    [InlineData(2U, 1)]
    [InlineData(1U, 4)]
    public void Transactions_with_a_shared_counter_do_not_wait_for_each_other(uint counterGroup, int processes) =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            LatticeClient[] clients =
            [
                .. Enumerable.Range(1, processes).Select(n => SimulatedGatewayPool.CreateClient(_s.Cluster, new SeededRandom((ulong)n))),
            ];
            string counter = _s.KeysOf(counterGroup).First();
            string[] orders = [.. _s.KeysOf(3 - counterGroup).Take(32 * 3)];
            await OrderAsync(orders[..32]);
            await OrderAsync(orders[32..64]);

            long all = await TimeAsync(() => OrderAsync(orders[64..]));

            // With a lock on the counter, each of the 32 would take the time of two syncs or more.
            Assert.InRange(all, 0, 16 * MeanSync);
            Assert.Equal("96", (await _s.Client.GetAsync(counter))!.Text);

            Task OrderAsync(string[] keys) =>
                Task.WhenAll(
                    keys.Select((key, i) => clients[i % processes].Transaction().Put(key, "paid").Increment(counter).CommitAsync())
                );
        });

    [Fact]
    public void Clients_that_disagree_on_the_last_group_do_not_wait_for_each_other_in_a_circle() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            (string low, string high) = (_s.KeysOf(1).First(), _s.KeysOf(2).First());
            LatticeClient other = SimulatedGatewayPool.CreateClient(_s.Cluster, new SeededRandom(2));
            foreach (string key in _s.KeysOf(2).Skip(1).Take(60))
            {
                await other.Transaction().Increment(low, 0).Put(key, "").CommitAsync();
            }

            // A deadlock would last until a ticket expires.
            long took = await TimeAsync(() => Task.WhenAll(TransferAsync(_s.Client), TransferAsync(other)));

            Assert.InRange(took, 0, 4 * VirtualClock.Second);
            Assert.Equal("10", (await _s.Client.GetAsync(high))!.Text);

            async Task TransferAsync(LatticeClient client)
            {
                for (int i = 0; i < 5; i++)
                {
                    await client.Transaction().Increment(low, -1).Increment(high).CommitAsync();
                }
            }
        });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_read_of_all_keys_and_many_small_transactions_on_them_do_not_starve_each_other(bool shareCounter) =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            (string[] low, string[] high) = ([.. _s.KeysOf(1).Take(24)], [.. _s.KeysOf(2).Take(24)]);
            long end = _s.Clock.Now + (20 * VirtualClock.Second);
            var readAll = new Command([], [.. low.Concat(high).Select(key => Operation.Get(LibraryTypes.Bytes(key)))]);

            // With a shared counter in the lower group, that is the writers' last one, and so they lock in another order than the reader.
            Task<long>[] writers = [.. Enumerable.Range(0, 12).Select(WriteAsync)];
            await _s.DelayAsync(10_000);
            long[] longest = await Task.WhenAll([.. writers, LongestAsync(() => _s.Client.ExecuteAsync(readAll), pauseMs: 1000)]);

            // A ticket expires after four to five seconds.
            Assert.InRange(longest.Max(), 0, 4 * VirtualClock.Second);

            Task<long> WriteAsync(int number)
            {
                LatticeClient client = SimulatedGatewayPool.CreateClient(_s.Cluster, new SeededRandom((ulong)number + 2));
                var random = new Random(number);
                return LongestAsync(() =>
                    client.Transaction().Increment(low[shareCounter ? 0 : random.Next(24)]).Increment(high[random.Next(24)]).CommitAsync()
                );
            }

            async Task<long> LongestAsync(Func<Task> call, int pauseMs = 0)
            {
                long slowest = 0;
                while (_s.Clock.Now < end)
                {
                    slowest = Math.Max(slowest, await TimeAsync(call));
                    await _s.DelayAsync(pauseMs);
                }

                return slowest;
            }
        });

    [Fact]
    public void A_failed_condition_in_either_group_reports_the_records_of_all_conditions() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            (string low, string high) = (_s.KeysOf(1).First(), _s.KeysOf(2).First());
            await _s.Client.Transaction().Put(low, "low").Put(high, "high").CommitAsync();
            foreach ((string ofLow, string ofHigh) in ((string, string)[])[("wrong", "high"), ("low", "wrong")])
            {
                var result = await _s.Client.Transaction().IfValue(high, ofHigh).IfValue(low, ofLow).Delete(low).Delete(high).CommitAsync();

                Assert.False(result.Succeeded);
                Assert.Equal(["high", "low"], result.Records.Select(record => record?.Text));
            }
        });

    [Fact]
    public void A_client_that_is_disposed_after_its_commit_leaves_no_key_locked() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            LatticeClient tool = SimulatedGatewayPool.CreateClient(_s.Cluster, new SeededRandom(2));
            await tool.Transaction().Put(_s.KeysOf(1).First(), "1").Put(_s.KeysOf(2).First(), "1").CommitAsync();
            Assert.Equal(1, _s.StateOf(1).SystemRecords.Locked.Count);

            await tool.DisposeAsync();

            Assert.Equal(0, _s.StateOf(1).SystemRecords.Locked.Count);
        });

    [Fact]
    public void A_caller_may_reuse_the_buffers_of_its_keys_as_soon_as_it_has_its_answer() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            (string[] low, string[] high) = ([.. _s.KeysOf(1).Take(20)], [.. _s.KeysOf(2).Take(20)]);

            await Task.WhenAll(low.Zip(high, WriteAsync));

            Assert.Equal(40, await _s.Client.ScanAsync().CountAsync());

            async Task WriteAsync(string first, string second)
            {
                byte[] buffer = LibraryTypes.Bytes(first).ToArray();
                await _s.Client.ExecuteAsync(
                    new Command([], [Operation.Put(buffer, default), Operation.Put(LibraryTypes.Bytes(second), default)])
                );
                buffer[0] = (byte)'x';
            }
        });

    [Fact]
    public void Many_transactions_may_depend_on_one_large_record_that_they_do_not_read() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            string guard = _s.KeysOf(2).First();
            await _s.Client.PutAsync(LibraryTypes.Bytes(guard), new byte[500_000]);

            var results = await Task.WhenAll(
                _s.KeysOf(1).Take(40).Select(key => _s.Client.Transaction().IfExists(guard).Put(key, "1").CommitAsync())
            );

            Assert.All(results, result => Assert.True(result.Succeeded));
        });

    [Fact]
    public void A_watch_that_begins_after_a_commit_does_not_report_it() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            (string low, string high) = (_s.KeysOf(1).First(), _s.KeysOf(2).First());
            await _s.Client.GetWatchTokenAsync(KeyRange.All);
            await _s.Client.Transaction().Put(low, "before").Put(high, "before").CommitAsync();
            Assert.Equal(1, _s.StateOf(1).SystemRecords.Locked.Count);

            WatchToken start = await _s.Client.GetWatchTokenAsync(KeyRange.All);
            await _s.Client.PutAsync(low, "after");

            Assert.Equal("after", (await _s.Client.WatchAsync(KeyRange.All, start).FirstAsync()).Record!.Text);
        });

    [Fact]
    public void A_rejection_by_the_last_group_unlocks_the_other_keys_at_once() =>
        _s.Run(async () =>
        {
            await SlowDisksAsync();
            Command tooMany = new(
                [],
                [.. _s.KeysOf(1).Take(1).Concat(_s.KeysOf(2).Take(129)).Select(key => Operation.Increment(LibraryTypes.Bytes(key)))]
            );

            var rejection = await Assert.ThrowsAsync<LatticeRequestException>(() => _s.Client.ExecuteAsync(tooMany));
            await _s.DelayAsync(500);

            Assert.Equal(RefusalReason.TransactionTooLarge, rejection.Reason);
            Assert.False(HasTransactions);
            Assert.Empty(await _s.Client.ScanAsync().ToArrayAsync());
        });

    /// <summary>Lets the leaders settle, and makes a write take much longer than a message.</summary>
    private async Task SlowDisksAsync()
    {
        await _s.DelayAsync(20_000);
        _s.Cluster.Machines.ToList().ForEach(machine => machine.SyncTime = MeanSync);
    }

    private async Task<long> TimeAsync(Func<Task> work)
    {
        long began = _s.Clock.Now;
        await work();
        return _s.Clock.Now - began;
    }
}
