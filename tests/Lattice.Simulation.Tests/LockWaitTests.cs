using Lattice.Client;
using Lattice.Core.State;
using Lattice.Grains.Requests;
using Lattice.Simulation.Application;
using Lattice.Simulation.Library;
using Lattice.Simulation.Runtime;

namespace Lattice.Simulation.Tests;

/// <summary>What readers wait for. Group 2 decides the transactions, so they lock their keys in group 1.</summary>
public sealed class LockWaitTests
{
    private const long MeanSync = 20 * VirtualClock.Millisecond;

    private readonly ClientScenario _s = new();
    private long _end;

    private string Tag => Enumerable.Range(0, 100).Select(i => $"{{index{i}}}/").First(tag => _s.GroupOf(tag) == 1);

    [Fact]
    public void A_page_of_one_tag_is_read_while_some_of_its_keys_are_always_locked() =>
        _s.Run(async () =>
        {
            await BeginAsync();
            string[] states = [.. _s.KeysOf(2).Take(16)];
            Task<long>[] writers =
            [
                .. states.Select(state =>
                    WriteAsync(next => next.Increment($"{Tag}a/{state}").Increment($"{Tag}b/{state}", -1).Put(state, ""))
                ),
            ];

            long longest = await LongestAsync(async () =>
                Assert.Equal(0, await _s.Client.ScanPrefixAsync(Tag).Select(found => ApplicationLane.NumberOf(found.Record)).SumAsync())
            );

            Assert.InRange(longest, MeanSync, 20 * MeanSync);
            Assert.InRange((await Task.WhenAll(writers)).Max(), 0, 3 * VirtualClock.Second);
        });

    [Fact]
    public void A_scan_over_slots_does_not_wait_at_each_of_its_keys() =>
        _s.Run(async () =>
        {
            await BeginAsync();
            Task<long>[] writers =
            [
                .. _s.KeysOf(1).Zip(_s.KeysOf(2), (low, high) => WriteAsync(next => next.Put(low, "").Put(high, ""))).Take(40),
            ];

            Assert.InRange(
                await LongestAsync(() => _s.Client.ScanPrefixAsync("k/").CountAsync().AsTask(), pauseMs: 300),
                MeanSync,
                20 * MeanSync
            );
            await Task.WhenAll(writers);
        });

    [Fact]
    public void A_key_that_is_locked_again_at_once_is_read_between_two_transactions() =>
        _s.Run(async () =>
        {
            await BeginAsync();
            (string low, string high) = (_s.KeysOf(1).First(), _s.KeysOf(2).First());
            Task<long>[] writers = [.. Enumerable.Range(0, 8).Select(_ => WriteAsync(next => next.Increment(low).Increment(high)))];

            Assert.InRange(await LongestAsync(() => _s.Client.GetAsync(low), pauseMs: 100), MeanSync, 20 * MeanSync);
            await Task.WhenAll(writers);
        });

    [Theory]
    [InlineData(1U, 48)]
    [InlineData(1U, 24)]
    [InlineData(1U, 0)]
    [InlineData(2U, 48)]
    [InlineData(2U, 24)]
    [InlineData(2U, 0)]
    [Full(Part.Simulator)]
    public void A_transaction_over_49_keys_completes_while_small_ones_lock_them(uint totalGroup, int keysBesideTotal) =>
        _s.Run(async () =>
        {
            await _s.DelayAsync(20_000);
            string total = _s.KeysOf(totalGroup, "total/").First();
            string[] orders = [.. _s.KeysOf(3 - totalGroup).Take(keysBesideTotal == 48 ? 48 : 49 - keysBesideTotal)];
            string[] keys = keysBesideTotal == 48 ? [total, .. orders] : [.. orders, .. _s.KeysOf(totalGroup).Take(keysBesideTotal)];
            var random = new Random(1);
            LatticeClient[] clients = [.. Enumerable.Range(0, 24).Select(_ => _s.Connect())];

            // Each client learns that the total is hot, and from then on locks only the orders.
            foreach ((LatticeClient client, string order) in clients.SelectMany(client => orders.Select(order => (client, order))))
            {
                await client.Transaction().Increment(total).Increment(order).CommitAsync();
            }

            await BeginAsync();
            Task<long>[] writers =
            [
                .. clients.Select(client =>
                    LongestAsync(() => client.Transaction().Increment(total).Increment(orders[random.Next(orders.Length)]).CommitAsync())
                ),
            ];
            var readAll = new Command([], [.. keys.Select(key => Operation.Get(LibraryTypes.Bytes(key)))]);
            await _s.DelayAsync(1_000);

            long longest = await LongestAsync(() => _s.Client.ExecuteAsync(readAll), pauseMs: 1000);

            Assert.InRange(longest, 0, 2 * VirtualClock.Second);
            Assert.InRange((await Task.WhenAll(writers)).Max(), 0, 4 * VirtualClock.Second);
        });

    [Fact]
    public void A_lock_that_stays_delays_no_read_of_other_keys_and_its_error_has_the_cause()
    {
        string locked = LockWithoutDecidingGroup();
        _s.Run(async () =>
        {
            string[] others = [.. _s.KeysOf(1, "other/").Take(200)];
            long alone = await TimeAsync(() => Task.WhenAll(others.Select(key => _s.Client.GetAsync(key))));
            Task first = _s.Client.GetAsync(others[0]);
            Task[] waiting =
            [
                _s.Client.GetAsync(locked),
                _s.Client.PutAsync(locked, ""),
                _s.Client.ScanPrefixAsync(Tag).CountAsync().AsTask(),
            ];

            Assert.InRange(await TimeAsync(() => Task.WhenAll(others.Select(key => _s.Client.GetAsync(key)).Append(first))), 0, 2 * alone);

            foreach (Task call in waiting)
            {
                string error = (await Assert.ThrowsAsync<LatticeUnavailableException>(() => call)).Message;
                Assert.Contains($"'{locked}'", error, StringComparison.Ordinal);
                Assert.Contains("Group 2 does not answer", error, StringComparison.Ordinal);
            }
        });
    }

    [Fact]
    public void A_resumed_watch_has_caught_up_only_with_the_transactions_that_have_returned() =>
        _s.Run(async () =>
        {
            await BeginAsync();
            WatchToken start = await _s.Client.GetWatchTokenAsync(KeyRange.All);
            await _s.Client.Transaction().Put(_s.KeysOf(1).First(), "").Put(_s.KeysOf(2).First(), "").CommitAsync();
            Assert.Equal(1, _s.StateOf(1).SystemRecords.Locked.Count);

            IAsyncEnumerable<Change> changes = _s.Client.WatchAsync(KeyRange.All, start, WatchOptions.ReportProgress);

            Assert.Equal(2, await changes.TakeWhile(change => change.Kind != ChangeKind.Progress).CountAsync());
        });

    private string LockWithoutDecidingGroup()
    {
        _s.Run(BeginAsync);
        StateMachine state = _s.StateOf(1);
        _s.Clock.After(0, () => _ = _s.Connect().Transaction().Put($"{Tag}a", "").Put(_s.KeysOf(2).First(), "").CommitAsync());
        _s.Until(() => state.SystemRecords.Locked.Count == 1);
        _s.Unavailable = 2;
        return $"{Tag}a";
    }

    /// <summary>Lets the leaders settle, and makes a write take much longer than a message.</summary>
    private async Task BeginAsync()
    {
        await _s.DelayAsync(20_000);
        _s.Cluster.Machines.ToList().ForEach(machine => machine.SyncTime = MeanSync);
        _end = _s.Clock.Now + (15 * VirtualClock.Second);
    }

    private Task<long> WriteAsync(Func<LatticeTransaction, LatticeTransaction> build)
    {
        LatticeClient client = _s.Connect();
        return LongestAsync(() => build(client.Transaction()).CommitAsync());
    }

    /// <summary>Repeats a call until the end, and returns its longest duration.</summary>
    private async Task<long> LongestAsync(Func<Task> call, int pauseMs = 0)
    {
        long longest = 0;
        while (_s.Clock.Now < _end)
        {
            longest = Math.Max(longest, await TimeAsync(call));
            await _s.DelayAsync(pauseMs);
        }

        return longest;
    }

    private async Task<long> TimeAsync(Func<Task> work)
    {
        long began = _s.Clock.Now;
        await work();
        return _s.Clock.Now - began;
    }
}
