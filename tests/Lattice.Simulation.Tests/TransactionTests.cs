using Lattice.Client;
using Lattice.Client.Core.Groups;
using Lattice.Core.Consensus;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>Transactions and leases over two groups. The seeds of the simulator check their serializability.</summary>
public sealed class TransactionTests
{
    // After this time, a client begins its next transaction with a new ticket.
    private const int TicketUseMs = 1_100;

    private static readonly Command IncrementAll = new([], [.. ClientScenario.Keys(8).Select(key => Operation.Increment(key))]);

    private readonly ClientScenario _s = new();

    // The calls: begin, prepare, decide, resolve, delete the record. One that locks all groups prepares and resolves twice.
    [Theory]
    [InlineData(false, 1, "1")]
    [InlineData(false, 2, "1")]
    [InlineData(false, 3, "2")]
    [InlineData(false, 4, "2")]
    [InlineData(true, 1, "1")]
    [InlineData(true, 2, "1")]
    [InlineData(true, 3, "1")]
    [InlineData(true, 4, "2")]
    [InlineData(true, 5, "2")]
    [InlineData(true, 6, "2")]
    public void The_nodes_finish_the_transaction_of_a_client_that_dies(bool locksAll, int calls, string expected)
    {
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            await using SimulatedGatewayPool pool = NewPool();
            LatticeClient dying = pool.CreateClient(null);
            await dying.ExecuteAsync(IncrementAll);
            await _s.DelayAsync(TicketUseMs);
            pool.CutAfter(calls);
            _ = locksAll ? new DyingCoordinator(_s, calls).ExecuteAsync(IncrementAll) : dying.ExecuteAsync(IncrementAll);
            await _s.DelayAsync(300);

            Assert.Equal(Enumerable.Repeat(expected, 8), await _s.Client.ScanAsync().Select(found => found.Record.Text).ToArrayAsync());
        });
        _s.Until(() => !_s.Cluster.Machines.SelectMany(m => m.Process!.Core.Replicas).Any(r => r.Loop.State.SystemRecords.HasTransactions));
    }

    [Theory]
    [InlineData(1U)]
    [InlineData(2U)]
    public void A_committed_transaction_unlocks_the_keys_of_its_group_while_the_other_one_is_unavailable(uint lost) =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            (ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> other) = (KeyOf(3 - lost), KeyOf(lost));
            var both = new Command([], [Operation.Increment(key), Operation.Increment(other)]);
            await _s.Client.ExecuteAsync(both);
            await _s.DelayAsync(100);
            _ = new DyingCoordinator(_s, calls: 4).ExecuteAsync(both);
            await _s.DelayAsync(100);

            _s.Unavailable = lost;

            Assert.Equal("2", (await _s.Client.GetAsync(key))?.Text);
        });

    [Fact]
    public void A_transaction_with_an_unavailable_group_fails_within_the_request_timeout() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            await _s.Client.ExecuteAsync(IncrementAll);
            _s.Unavailable = 2;
            long began = _s.Clock.Now;

            await Assert.ThrowsAsync<LatticeUnavailableException>(() =>
                _s.Client.ExecuteAsync(new Command([], [Operation.Increment(KeyOf(1)), Operation.Increment(KeyOf(2))]))
            );

            Assert.InRange(_s.Clock.Now - began, 0, 11 * VirtualClock.Second);
            _s.Unavailable = null;
            Assert.Equal(Enumerable.Repeat("1", 8), await _s.Client.ScanAsync().Select(found => found.Record.Text).ToArrayAsync());
        });

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 4)]
    public void A_record_does_not_expire_while_a_transaction_extends_its_time_to_live(bool locksAll, int callsToCommit) =>
        _s.Run(async () =>
        {
            ReadOnlyMemory<byte>[] keys = ClientScenario.Keys(8);
            await _s.DelayAsync(20_000);
            await using SimulatedGatewayPool pool = NewPool();
            LatticeClient dying = pool.CreateClient(null);
            await dying.ExecuteAsync(new Command([], [.. keys.Select(key => Operation.Put(key, key, TimeSpan.FromMilliseconds(400)))]));
            WatchToken start = await _s.Client.GetWatchTokenAsync(KeyRange.All);
            await _s.DelayAsync(100);
            pool.CutAfter(callsToCommit);
            var extend = new Command([], [.. keys.Select(key => Operation.Expire(key, null))]);

            await (locksAll ? new DyingCoordinator(_s, callsToCommit).ExecuteAsync(extend) : dying.ExecuteAsync(extend));

            Assert.Equal(8, await _s.Client.ScanAsync().CountAsync());
            Assert.Equal(
                ChangeKind.Progress,
                (await _s.Client.WatchAsync(KeyRange.All, start, WatchOptions.ReportProgress).FirstAsync()).Kind
            );
        });

    [Fact]
    public void A_transaction_over_slots_of_one_group_takes_one_log_entry()
    {
        _s.Run(() => _s.Client.ExecuteAsync(IncrementAll));
        _s.Run(() => _s.DelayAsync(20_000));
        Operation[] own = [.. IncrementAll.Operations.Where(o => _s.StateOf(1).Slots.Owns(SlotHash.SlotOf(o.Key.Span)))];
        ulong before = _s.StateOf(1).Applied.Index;

        _s.Run(() => _s.Client.ExecuteAsync(new Command([], own)));

        Assert.InRange(own.Length, 2, 7);
        Assert.Equal(before + 1, _s.StateOf(1).Applied.Index);
    }

    [Fact]
    public void Concurrent_transactions_on_the_same_keys_all_commit() =>
        _s.Run(async () =>
        {
            CommandResult[] results = await Task.WhenAll(Enumerable.Range(0, 30).Select(_ => _s.Client.ExecuteAsync(IncrementAll)));

            Assert.Equal(30, results.Select(result => Assert.Single(result.Records.Select(r => r?.Text).Distinct())).Distinct().Count());
        });

    [Fact]
    public void No_caller_starves_on_a_counter_that_all_transactions_share() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            _s.Cluster.Machines.ToList().ForEach(machine => machine.SyncTime = 5 * VirtualClock.Millisecond);
            (string counter, long end) = (_s.KeysOf(2).First(), _s.Clock.Now + (12 * VirtualClock.Second));

            long[] longest = await Task.WhenAll(_s.KeysOf(1).Take(64).Select(OrderAsync));

            Assert.InRange(longest.Max(), 0, 6 * VirtualClock.Second);

            async Task<long> OrderAsync(string order)
            {
                long slowest = 0;
                for (long began = _s.Clock.Now; began < end; began = _s.Clock.Now)
                {
                    await _s.Client.Transaction().Put(order, "paid").Increment(counter).CommitAsync();
                    slowest = Math.Max(slowest, _s.Clock.Now - began);
                }

                return slowest;
            }
        });

    [Fact]
    public void The_request_timeout_covers_all_steps_of_a_transaction() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            await _s.Client.ExecuteAsync(IncrementAll);
            (_s.Unavailable, long began) = (1, _s.Clock.Now);
            Task call = _s.Client.ExecuteAsync(new Command([], [Operation.Increment(KeyOf(1)), Operation.Increment(KeyOf(2))]));
            await _s.DelayAsync(6_000);
            _s.Unavailable = 2;

            await Assert.ThrowsAsync<LatticeUnavailableException>(() => call);

            Assert.InRange(_s.Clock.Now - began, 0, 12 * VirtualClock.Second);
        });

    [Fact]
    public void A_scan_within_one_slot_shows_one_moment_although_a_key_is_locked() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            string other = _s.KeysOf(3 - _s.GroupOf("{t}")).First();
            await _s.Client.Transaction().Put("{t}/a", "1").Put("{t}/b", "1").Put(other, "1").CommitAsync();
            await _s.DelayAsync(100);
            Operation[] deletes = [Operation.Delete(LibraryTypes.Bytes("{t}/b")), Operation.Delete(LibraryTypes.Bytes(other))];
            _ = new DyingCoordinator(_s, calls: 3).ExecuteAsync(new Command([], deletes));
            await _s.DelayAsync(100);
            Assert.Equal(1, _s.StateOf(_s.GroupOf("{t}")).SystemRecords.Locked.Count);

            var seen = new List<string>();
            await foreach (ScannedRecord found in _s.Client.ScanPrefixAsync("{t}/"))
            {
                seen.Add(found.Record.Text);
                await _s.Client.Transaction().Increment("{t}/a").Increment("{t}/b").CommitAsync();
            }

            Assert.Equal(["1", "1"], seen);
        });

    [Theory]
    [InlineData("text")]
    [InlineData("")]
    [InlineData("9223372036854775807")]
    public void An_impossible_increment_changes_no_key(string value) =>
        _s.Run(async () =>
        {
            foreach (ReadOnlyMemory<byte> key in ClientScenario.Keys(8))
            {
                await _s.Client.PutAsync(key, LibraryTypes.Bytes(value));
                var rejection = await Assert.ThrowsAsync<LatticeRequestException>(() => _s.Client.ExecuteAsync(IncrementAll));
                Assert.Equal(RefusalReason.NotACounter, rejection.Reason);
                Assert.Equal(value, Assert.Single(await _s.Client.ScanAsync().ToArrayAsync()).Record.Text);
                await _s.Client.DeleteAsync(key);
            }
        });

    [Fact]
    public void A_lease_takes_a_thousand_keys_with_it_as_one_change_except_those_written_without_it() =>
        _s.Run(async () =>
        {
            ReadOnlyMemory<byte>[] keys = ClientScenario.Keys(1000);
            ulong lease = await _s.Client.GrantLeaseAsync(TimeSpan.FromSeconds(10));
            await Task.WhenAll(keys.Select(key => _s.Client.ExecuteAsync(new Command([], [Operation.PutWithLease(key, key, lease)]))));
            await _s.Client.PutAsync(keys[0], default);

            Change[] changes = await _s.Client.WatchAsync(KeyRange.All).Take(999).ToArrayAsync();

            Assert.Equal(ChangeKind.Delete, Assert.Single(changes.DistinctBy(change => (change.Kind, change.Revision))).Kind);
            Assert.Single(await _s.Client.ScanAsync().ToArrayAsync());
            Assert.False(await _s.Client.RenewLeaseAsync(lease, TimeSpan.FromSeconds(10)));
            await Assert.ThrowsAsync<LatticeLeaseExpiredException>(() =>
                _s.Client.ExecuteAsync(new Command([], [Operation.PutWithLease(keys[0], default, lease)]))
            );
        });

    [Fact]
    public void A_lease_survives_a_wrong_clock_and_the_death_of_its_leader() =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            var timeToLive = TimeSpan.FromSeconds(10);
            ulong lease = await _s.Client.GrantLeaseAsync(timeToLive);
            await _s.Client.ExecuteAsync(new Command([], [Operation.PutWithLease("key"u8.ToArray(), default, lease)]));
            _s.Cluster.LeaderOf(_s.Cluster.Catalog.GroupOf(SlotHash.SlotOf(SystemKeys.Lease(lease)))!.Value, out int leader);

            _s.Cluster[leader].Clock.Skew = TimeSpan.FromDays(1);
            await _s.DelayAsync(6_000);
            Assert.True(await _s.Client.RenewLeaseAsync(lease, timeToLive));
            _s.Cluster.ProcessDied(_s.Cluster[leader], "killed");
            await _s.DelayAsync(6_000);

            Assert.NotNull(await _s.Client.GetAsync("key"));
            await _s.DelayAsync(6_000);
            Assert.Null(await _s.Client.GetAsync("key"));
        });

    [Fact]
    public void No_transaction_over_groups_commits_while_a_backup_takes_its_snapshots() =>
        _s.Run(async () =>
        {
            await _s.Client.ExecuteAsync(IncrementAll);
            Task? waiting = null;

            Assert.True(
                await BackUpAsync(async () =>
                {
                    waiting = _s.Client.ExecuteAsync(IncrementAll);
                    await _s.DelayAsync(2_000);
                    await _s.Client.PutAsync("other", "1");
                    Assert.False(waiting.IsCompleted);
                })
            );

            await waiting!;
            Assert.False(await BackUpAsync(() => _s.DelayAsync(10_000)));
        });

    [Fact]
    public void Slots_do_not_move_while_a_backup_takes_its_snapshots()
    {
        _s.Run(() => _s.DelayAsync(20_000));
        var taken = new TaskCompletionSource();
        Task<bool>? backup = null;
        _s.Clock.After(0, () => backup = BackUpAsync(() => taken.Task));
        _s.Run(() => _s.DelayAsync(500));

        _s.Order((catalog, _) => Node.Balancing.ShardPlan.Merge(catalog, 1, into: 2, id: 1));
        _s.Run(() => _s.DelayAsync(3_000));
        _s.Clock.After(0, taken.SetResult);

        _s.Run(async () =>
        {
            await _s.DelayAsync(1);
            Assert.True(await backup!);
        });
        _s.Until(() => _s.Cluster.Catalog.LastMove == 1);
    }

    [Fact]
    public void A_client_that_knows_one_group_does_not_back_up_two_without_the_barrier()
    {
        _s.Run(() => _s.DelayAsync(20_000));
        _s.Order((catalog, _) => Node.Balancing.ShardPlan.Merge(catalog, 2, into: 1, id: 1));
        _s.Until(() => _s.Cluster.Catalog.LastMove == 1);
        List<bool> hadBarrier = [];

        _s.Run(async () =>
        {
            await _s.Client.ExecuteAsync(IncrementAll);
            BackupDoubts doubts = await BackUpAsync(
                async () => hadBarrier.Add(await _s.Client.ExecuteAsync(IncrementAll) is not null && HasBarrier()),
                TimeSpan.FromSeconds(10)
            );
            Assert.Equal(BackupDoubts.None, doubts);
        });

        // The snapshots of the first attempt showed a second group.
        Assert.Equal([false, true], hadBarrier);
    }

    [Fact]
    public void Backups_at_the_same_time_take_turns() =>
        _s.Run(async () =>
        {
            await _s.Client.ExecuteAsync(IncrementAll);
            IEnumerable<Task<BackupDoubts>> backups = Enumerable
                .Range(0, 4)
                .Select(_ => BackUpAsync(() => _s.DelayAsync(2_500), TimeSpan.FromSeconds(30)));
            Assert.All(await Task.WhenAll(backups), doubts => Assert.Equal(BackupDoubts.None, doubts));
        });

    [Fact]
    public void A_backup_without_a_majority_is_in_doubt() =>
        _s.Run(async () =>
        {
            await _s.Client.ExecuteAsync(IncrementAll);
            _s.Unavailable = 2;
            await _s.DelayAsync(5_000);
            Assert.True((await BackUpAsync(() => Task.CompletedTask, TimeSpan.FromSeconds(10))).HasFlag(BackupDoubts.Outdated));
        });

    [Theory]
    [InlineData(false, BackupDoubts.Outdated)]
    [InlineData(true, BackupDoubts.None)]
    internal void A_backup_without_a_group_is_outdated_unless_it_declares_that(bool declares, BackupDoubts doubts) =>
        _s.Run(async () =>
        {
            await _s.Client.ExecuteAsync(IncrementAll);
            IEnumerable<uint> others = declares ? _s.Cluster.Catalog.Groups.Select(group => group.Id).Skip(1) : [];
            IEnumerable<(uint, ulong)> taken = [(1, 1_000_000), .. others.Select(group => (group, TransactionBarrier.LeftOut))];

            Assert.Equal(doubts, await _s.Client.CreateBarrier().RunAsync(() => Task.FromResult(taken), TimeSpan.Zero, default));
        });

    private SimulatedGatewayPool NewPool() => new(_s.Cluster, new SeededRandom(2));

    private bool HasBarrier() => _s.Cluster.Machines.Any(m => m.Process!.Core.Find(1)!.Loop.State.Records.Read(SystemKeys.Barrier).Exists);

    private ReadOnlyMemory<byte> KeyOf(uint group) =>
        ClientScenario.Keys(8).First(key => _s.Cluster.Catalog.GroupOf(SlotHash.SlotOf(key.Span)) == group);

    private async Task<bool> BackUpAsync(Func<Task> meanwhile) => await BackUpAsync(meanwhile, TimeSpan.Zero) == BackupDoubts.None;

    private Task<BackupDoubts> BackUpAsync(Func<Task> meanwhile, TimeSpan timeout) =>
        _s
            .Client.CreateBarrier()
            .RunAsync(
                async () =>
                {
                    await meanwhile();
                    return _s
                        .Cluster.Machines.SelectMany(m => m.Process!.Core.Replicas)
                        .Where(r => r.Status.Role == RaftRole.Leader)
                        .Select(r => (r.Group, r.Status.Applied.Index));
                },
                timeout,
                CancellationToken.None
            );
}
