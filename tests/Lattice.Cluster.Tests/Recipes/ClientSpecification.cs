using System.Text;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Cluster.Tests.Recipes;

/// <summary>The behaviour of every <see cref="ILatticeClient"/>. Each test has keys of its own.</summary>
public abstract class ClientSpecification(ILatticeClient client)
{
    private const int Limit = 180_000;

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly LatticeLockOptions Lasting = new() { TimeToLive = Hour };

    private readonly string _own = $"spec/{Guid.NewGuid():N}/";

    [Fact(Timeout = Limit)]
    public async Task Conditional_writes_change_only_the_expected_record()
    {
        byte[] value = [1, 2];
        ulong revision = await client.PutAsync(Key("a"), value);
        value[0] = 9;

        Assert.Equal([1, 2], (await client.CompareAndSetAsync(Key("a"), Expected.Absent, value)).Present!.Value.ToArray());
        Assert.False(await client.DeleteAsync(Key("a"), Expected.Revision(revision + 1)));
        Assert.True(await client.DeleteAsync(Key("a"), Expected.Revision(revision)));
        Assert.False(await client.DeleteAsync(Key("a"), Expected.Absent));
    }

    [Fact(Timeout = Limit)]
    public async Task Concurrent_increments_return_each_sum_once()
    {
        long[] sums = await Task.WhenAll(Enumerable.Range(0, 160).Select(_ => Task.Run(() => client.IncrementAsync(Key("n")))));

        Assert.Equal(Enumerable.Range(1, 160), sums.Order().Select(sum => (int)sum));
    }

    [Fact(Timeout = Limit)]
    public async Task Invalid_requests_are_rejected_and_change_nothing()
    {
        await client.IncrementAsync(Key("n"), long.MaxValue);

        await RejectsAsync(RefusalReason.NotACounter, t => t.Increment(Key("n")));
        await RejectsAsync(RefusalReason.WrittenTwice, t => t.Delete(Key("a")));
        await RejectsAsync(RefusalReason.Malformed, t => t.Put("", ""));
        await RejectsAsync(RefusalReason.KeyTooLarge, t => t.Put(new string('k', 1025), ""));
        await RejectsAsync(RefusalReason.ValueTooLarge, t => t.Put(Key("b"), new byte[(1 << 20) + 1]));
        await Assert.ThrowsAsync<ArgumentException>(() => client.DeletePrefixAsync(""));
        await Assert.ThrowsAsync<ArgumentException>(() => client.LockAsync("a}/b"));
        Assert.Throws<ArgumentException>(() => client.WithPrefix("{}"));
        Assert.Null(await client.GetAsync(Key("a")));

        async Task RejectsAsync(RefusalReason reason, Func<LatticeTransaction, LatticeTransaction> add)
        {
            LatticeTransaction transaction = add(client.Transaction().Put(Key("a"), "1"));
            Assert.Equal(reason, (await Assert.ThrowsAsync<LatticeRequestException>(() => transaction.CommitAsync())).Reason);
        }
    }

    [Fact(Timeout = Limit)]
    public async Task Random_transactions_have_the_same_results_as_in_memory()
    {
        var model = new InMemoryLatticeClient();
        var random = new Random(1);
        byte[][] keys = [.. Enumerable.Range(0, 6).Select(i => Encoding.UTF8.GetBytes(Key($"{i}")))];
        for (int i = 0; i < 150; i++)
        {
            random.Shuffle(keys);
            var command = new Command(
                [.. random.GetItems(keys, random.Next(3)).Select(AnyCondition)],
                [.. keys[..random.Next(4)].Select(AnyWrite), Operation.Get(keys[random.Next(keys.Length)])]
            );
            Assert.Equal(Describe(await model.ExecuteAsync(command)), Describe(await client.ExecuteAsync(command)));
        }

        Condition AnyCondition(byte[] key) =>
            new[] { Condition.Exists(key), Condition.IsAbsent(key), Condition.HasValue(key, "1"u8.ToArray()) }[random.Next(3)];

        Operation AnyWrite(byte[] key)
        {
            TimeSpan? ttl = random.Next(2) == 0 ? Hour : null;
            Operation[] all =
            [
                Operation.Put(key, "1"u8.ToArray(), ttl),
                Operation.Delete(key),
                Operation.Increment(key, -1, ttl),
                Operation.Expire(key, ttl),
            ];
            return all[random.Next(all.Length)];
        }

        static string Describe(CommandResult result) =>
            $"{result.Status} {string.Join(',', result.Held)} "
            + string.Join(',', result.Records.Select(r => r is null ? "none" : $"{r.Text}/{r.ExpiresAt.HasValue}"));
    }

    [Fact(Timeout = Limit)]
    public async Task Many_records_are_read_paged_and_deleted_within_their_prefix()
    {
        string[] keys = [.. Enumerable.Range(0, 300).Select(i => Key($"in/{i:000}"))];
        await Task.WhenAll(keys.Append(Key("in0")).Select(key => client.PutAsync(key, key)));
        RecordPage first = await client.ScanPageAsync(Key("in/"), 150);
        RecordPage second = await client.ScanPageAsync(Key("in/"), 150, first.Continuation);

        Assert.Equal([null, .. keys], (await client.GetManyAsync([Key("none"), .. keys])).Select(r => r?.Text));
        Assert.Equal(keys, first.Records.Concat(second.Records).Select(r => r.KeyText));
        Assert.Null(second.Continuation);
        await Assert.ThrowsAsync<ArgumentException>(() => client.ScanPageAsync(Key("other/"), 1, first.Continuation));
        await Assert.ThrowsAsync<ArgumentException>(() => client.ScanPageAsync(_own, 1, "?!"));
        Assert.Equal(300, await client.DeletePrefixAsync(Key("in/")));
        Assert.Equal(Key("in0"), (await client.ScanPrefixAsync(_own).SingleAsync()).KeyText);
    }

    [Fact(Timeout = Limit)]
    public async Task A_watch_delivers_puts_deletes_and_expiry_and_resumes_after_a_token()
    {
        WatchToken start = await client.GetWatchTokenAsync(KeyRange.Prefix(_own));
        ulong revision = await client.PutAsync(Key("a"), "1");
        Assert.True(await client.ExpireAsync(Key("a"), Hour));
        await client.DeleteAsync(Key("a"));
        Assert.False(await client.ExpireAsync(Key("a"), Hour));
        await client.PutAsync(Key("a"), "2", TimeSpan.FromMilliseconds(50));

        Change[] changes = await client.WatchAsync(_own, start, WatchOptions.IncludePrevious).Take(4).ToArrayAsync();
        Change resumed = await client.WatchAsync(_own, after: WatchToken.Parse($"{changes[0].Token}")).FirstAsync();

        Assert.Equal(["Put >1", "Delete 1>", "Put >2", "Expired 2>"], changes.Select(c => $"{c.Kind} {c.Previous?.Text}>{c.Record?.Text}"));
        Assert.Equal(
            (ChangeKind.Delete, Key("a"), revision, null),
            (resumed.Kind, resumed.KeyText, resumed.PreviousRevision, resumed.Previous)
        );
    }

    [Fact(Timeout = Limit)]
    public async Task A_snapshot_during_writes_misses_nothing_and_repeats_nothing()
    {
        const int Counters = 8;
        const int Last = 40;
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task writing = Task.WhenAll(Enumerable.Range(0, Counters).Select(i => Task.Run(() => CountAsync(Key($"{i}")))));
        await begun.Task;
        var seen = new Dictionary<string, int>();
        bool isComplete = false;
        await foreach (Change change in client.SnapshotAndWatchAsync(_own))
        {
            isComplete |= change.Kind == ChangeKind.Progress;
            Assert.Equal(isComplete, change.Token is not null);
            if (change.Record is { } record)
            {
                int value = int.Parse(record.Text, provider: null);
                Assert.Equal(value - 1, seen.GetValueOrDefault(change.KeyText, isComplete ? 0 : value - 1));
                seen[change.KeyText] = value;
            }

            if (isComplete && seen.Values.Sum() == Counters * Last)
            {
                break;
            }
        }

        await writing;

        async Task CountAsync(string key)
        {
            while (await client.IncrementAsync(key) < Last)
            {
                begun.TrySetResult();
            }
        }
    }

    [Fact(Timeout = Limit)]
    public async Task The_records_of_a_lease_end_with_it_unless_they_were_replaced()
    {
        LatticeLease lease = await client.LeaseAsync(Hour);
        await Task.WhenAll("abcd".Select(name => lease.PutAsync(Key($"{name}"), "leased")));
        await client.PutAsync(Key("d"), "kept");
        WatchToken start = await client.GetWatchTokenAsync(KeyRange.Prefix(_own));
        Assert.Equal(Hour, (await client.GetLeaseAsync(lease.Id))!.TimeToLive);

        await lease.DisposeAsync();

        Assert.Single((await client.WatchAsync(_own, start).Take(3).ToArrayAsync()).DistinctBy(change => change.Revision));
        Assert.Equal("kept", (await client.ScanPrefixAsync(_own).SingleAsync()).Record.Text);
        Assert.True(lease.Lost.IsCancellationRequested);
        Assert.False(await client.RenewLeaseAsync(lease.Id, Hour));
        await Assert.ThrowsAsync<LatticeLeaseExpiredException>(() => lease.PutAsync(Key("a"), "late"));
    }

    [Fact(Timeout = Limit)]
    public async Task A_lease_without_renewals_expires_with_its_records()
    {
        ulong lease = await client.GrantLeaseAsync(Hour);
        await client.Transaction().PutWithLease(Key("a"), "1", lease).CommitAsync();
        WatchToken start = await client.GetWatchTokenAsync(KeyRange.Prefix(_own));

        Assert.True(await client.RenewLeaseAsync(lease, TimeSpan.FromMilliseconds(50)));

        Assert.Equal(ChangeKind.Delete, (await client.WatchAsync(_own, start).FirstAsync()).Kind);
        Assert.Null(await client.GetLeaseAsync(lease));
    }

    [Fact(Timeout = Limit)]
    public async Task Contenders_get_a_lock_in_the_order_of_their_arrival()
    {
        LatticeLock holder = await client.LockAsync(_own, Lasting);
        var waiters = new Queue<Task<LatticeLock>>();
        while (waiters.Count < 5)
        {
            waiters.Enqueue(client.LockAsync(_own, Lasting));
            await QueueHasAsync(waiters.Count + 1);
        }

        while (waiters.Count > 0)
        {
            Assert.True(await WritesAsync(holder));
            Assert.DoesNotContain(waiters, waiter => waiter.IsCompleted);
            await holder.DisposeAsync();
            LatticeLock next = await waiters.Dequeue();
            Assert.True(next.FencingToken > holder.FencingToken);
            Assert.False(await WritesAsync(holder));
            holder = next;
        }

        await holder.DisposeAsync();
    }

    [Fact(Timeout = Limit)]
    public async Task Contenders_that_give_up_leave_the_queue_without_freeing_the_lock()
    {
        await using LatticeLock holder = (await client.TryLockAsync(_own, options: Lasting))!;
        using var cancellation = new CancellationTokenSource();
        Task cancelled = client.LockAsync(_own, Lasting, cancellation.Token);
        await QueueHasAsync(2);
        Task<LatticeLock> last = client.LockAsync(_own, Lasting);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.Null(await client.TryLockAsync(_own, options: Lasting));
        Assert.Null(await client.TryLockAsync(_own, TimeSpan.FromMilliseconds(50), Lasting));
        await QueueHasAsync(2);
        Assert.False(last.IsCompleted);
        await client.ExpireAsync(holder.Key, TimeSpan.FromMilliseconds(50));
        await (await last).DisposeAsync();
    }

    [Fact(Timeout = Limit)]
    public async Task A_waiter_whose_record_is_gone_joins_the_queue_again()
    {
        LatticeLock holder = await client.LockAsync(_own, Lasting);
        Task<LatticeLock> waiter = client.LockAsync(_own, Lasting);
        await client.DeleteAsync((await QueueHasAsync(2)).Single(found => found.KeyText != holder.Key).Key);

        await holder.DisposeAsync();

        await using LatticeLock next = await waiter;
        Assert.True(await WritesAsync(next));
    }

    [Fact(Timeout = Limit)]
    public async Task An_observer_sees_each_leader_of_an_election()
    {
        var election = new LeaderElection(client, _own) { TimeToLive = Hour };
        await using IAsyncEnumerator<ElectedLeader?> leaders = election.ObserveAsync().GetAsyncEnumerator();
        Assert.Null(await NextAsync());
        foreach (string candidate in new[] { "a", "b" })
        {
            Task<ElectedLeader?> next = NextAsync();
            await using (LatticeLock leadership = await election.CampaignAsync(candidate))
            {
                Assert.Equal(new ElectedLeader(candidate, leadership.FencingToken), await next);
                next = NextAsync();
            }

            Assert.Null(await next);
        }

        async Task<ElectedLeader?> NextAsync()
        {
            Assert.True(await leaders.MoveNextAsync());
            return leaders.Current;
        }
    }

    private string Key(string name) => _own + name;

    private async Task<bool> WritesAsync(LatticeLock held) =>
        (await client.Transaction().If(held.Guard).Put(Key("a"), "1").CommitAsync()).Succeeded;

    private Task<ScannedRecord[]> QueueHasAsync(int count) =>
        Eventually.HoldsAsync(
            () => client.ScanPrefixAsync($"locks/{{{_own}}}/").ToArrayAsync().AsTask(),
            queue => queue.Length == count,
            TimeSpan.FromMilliseconds(Limit),
            $"{count} contenders"
        );
}
