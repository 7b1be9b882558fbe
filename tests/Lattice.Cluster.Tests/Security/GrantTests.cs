using System.Diagnostics;
using System.Text;
using Lattice.Client;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;

namespace Lattice.Cluster.Tests.Security;

/// <summary>What an application can do with its grants, and how its usage is counted and limited.</summary>
[Full(Part.Security)]
public sealed class GrantTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TokenCluster.Timeout;

    private TokenCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await TokenCluster.StartAsync(nodes: 3);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Within_its_grants_a_token_has_transactions_leases_locks_and_watches()
    {
        await using LatticeClient shop = await ConnectAsync("shop", "write:shop/ read:catalog/ write:locks/{shop/");
        await _cluster.Operator.PutAsync("catalog/milk", "1");
        WatchToken start = await shop.GetWatchTokenAsync(KeyRange.Prefix("shop/item"));
        ulong lease = await shop.GrantLeaseAsync(Timeout);
        Operation[] puts = [.. Enumerable.Range(0, 20).Select(n => Operation.PutWithLease(Bytes($"shop/item{n}"), Bytes("x"), lease))];

        CommandResult result = await shop.ExecuteAsync(new Command([Condition.Exists(Bytes("catalog/milk"))], puts));

        Assert.Equal(CommandStatus.Done, result.Status);
        Assert.True(await shop.RenewLeaseAsync(lease, Timeout));
        Assert.NotNull(await shop.GetLeaseAsync(lease));
        await (await shop.LockAsync("shop/lock")).DisposeAsync();
        await (await shop.WithPrefix("shop/").LockAsync("other")).DisposeAsync();
        Assert.True(await shop.RevokeLeaseAsync(lease));
        Assert.Equal(40, await shop.WatchAsync(KeyRange.Prefix("shop/item"), start).Take(40).CountAsync().AsTask().WaitAsync(Timeout));
        Assert.Empty(await shop.ScanPrefixAsync("shop/item").ToListAsync());
    }

    [Fact]
    public async Task A_rejected_request_does_not_fail_the_others_of_its_batch()
    {
        await using LatticeClient shop = await ConnectAsync("shop", "write:shop/");
        string[] keys = [.. Enumerable.Range(0, 400).Select(n => n % 7 == 0 ? $"bank/{n}" : $"shop/{n}")];

        Exception?[] writes = await Task.WhenAll(keys.Select(key => Record.ExceptionAsync(() => shop.IncrementAsync(key))));
        Exception?[] reads = await Task.WhenAll(keys.Select(key => Record.ExceptionAsync(() => shop.GetAsync(key))));

        Type?[] expected = [.. keys.Select(key => key[0] == 'b' ? typeof(LatticeAccessException) : null)];
        Assert.Equal(expected, writes.Select(failure => failure?.GetType()));
        Assert.Equal(expected, reads.Select(failure => failure?.GetType()));
        Assert.All(await shop.ScanPrefixAsync("shop/").ToListAsync(), found => Assert.Equal("1", found.Record.Text));
    }

    [Fact]
    [Alone]
    public async Task A_removed_grant_ends_its_watch_within_a_second_and_the_other_watches_continue()
    {
        await using LatticeClient shop = await ConnectAsync("shop", "read:shop/a read:shop/c read:shop/e");
        var watches = new List<IAsyncEnumerator<Change>>();
        foreach (KeyRange range in "ace".Select(name => KeyRange.Prefix($"shop/{name}")))
        {
            watches.Add(shop.WatchAsync(range, await shop.GetWatchTokenAsync(range)).GetAsyncEnumerator());
        }

        Task<bool>[] next = [.. watches.Select(watch => watch.MoveNextAsync().AsTask())];
        await _cluster.Operator.PutAsync("shop/c1", "");
        Assert.True(await next[1].WaitAsync(Timeout));
        next[1] = watches[1].MoveNextAsync().AsTask();

        await UpdateAsync(new TokenChange("shop") { Remove = ["shop/c"] });
        long began = Stopwatch.GetTimestamp();
        await Assert.ThrowsAsync<LatticeAccessException>(() => next[1].WaitAsync(Timeout));

        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<LatticeAccessException>(() => shop.GetAsync("shop/c1"));
        await Task.WhenAll("abcde".Select(name => _cluster.Operator.PutAsync($"shop/{name}2", "")));
        Assert.True(await next[0].WaitAsync(Timeout) && await next[2].WaitAsync(Timeout));
        Assert.Equal(
            ["shop/a2", "shop/e2"],
            new[] { watches[0], watches[2] }.Select(watch => Encoding.UTF8.GetString(watch.Current.Key.Span))
        );
    }

    [Fact]
    public async Task A_full_quota_of_bytes_rejects_puts_on_all_nodes_and_lets_deletes_pass()
    {
        string token = await _cluster.CreateAsync("shop", "write:shop/", record => record with { QuotaBytes = 10_000 });
        await using LatticeClient shop = await _cluster.ConnectAsync(token);
        ulong lease = await shop.GrantLeaseAsync(Timeout);
        await shop.PutAsync("shop/large", new string('x', 10_000));

        foreach (int node in _cluster.Nodes.Nodes)
        {
            await using LatticeClient client = await _cluster.ConnectAsync(token, node);
            var full = (LatticeQuotaException)(await PutUntilAsync(client, failure => failure is not null))!;
            Assert.Equal(AccessRefusal.BytesQuota, full.Quota);
            Assert.Contains("quota of 10,000 bytes", full.Message, StringComparison.Ordinal);
        }

        await _cluster.Operator.PutAsync("bank/account", "");
        Assert.True(await shop.RenewLeaseAsync(lease, Timeout));
        Assert.NotNull(await shop.GetAsync("shop/large"));
        Assert.True(await shop.DeleteAsync("shop/large"));
        await PutUntilAsync(shop, failure => failure is null);

        static Task<Exception?> PutUntilAsync(LatticeClient client, Func<Exception?, bool> isDone) =>
            Eventually.HoldsAsync(
                () => Record.ExceptionAsync(() => client.PutAsync("shop/small", "")),
                isDone,
                Timeout,
                "the quota applies"
            );
    }

    [Fact]
    public async Task A_quota_of_requests_limits_the_sum_over_all_nodes_and_lets_deletes_pass()
    {
        const int Quota = 50;
        string token = await _cluster.CreateAsync("shop", "write:shop/", record => record with { QuotaRequests = Quota });
        (int accepted, int rejected, long began) = (0, 0, Stopwatch.GetTimestamp());

        await Task.WhenAll(_cluster.Nodes.Nodes.Select(FloodAsync));

        // Each node allows a burst of one second, and learns of the others' requests a second later.
        Assert.InRange(accepted, Quota, Quota * (Stopwatch.GetElapsedTime(began).TotalSeconds + 9));
        Assert.Equal(rejected, (await UsageAsync(usage => usage.Rejected >= rejected)).Rejected);

        async Task FloodAsync(int node)
        {
            // The client must not repeat a slow attempt, because the node would count the request twice.
            var options = new LatticeClientOptions
            {
                ClusterName = "test",
                Gateways = { _cluster.Nodes.Settings(node).Self.Gateway },
                Token = token,
                RequestTimeout = Timeout,
                AttemptTimeout = Timeout,
            };
            await using LatticeClient shop = await LatticeClient.ConnectAsync(options);
            while (Volatile.Read(ref rejected) < 500)
            {
                Exception? failure = await Record.ExceptionAsync(() => shop.GetAsync("shop/cart", ReadConsistency.Local));
                Assert.True(failure is null or LatticeQuotaException { Quota: AccessRefusal.RequestQuota }, $"{failure}");
                Interlocked.Increment(ref failure is null ? ref accepted : ref rejected);
            }

            await Task.WhenAll(Enumerable.Range(0, 4 * Quota).Select(n => shop.DeleteAsync($"shop/{n}")));
        }
    }

    [Fact]
    public async Task Usage_counts_each_record_once_through_a_split_a_restart_and_a_restore()
    {
        await Task.WhenAll(Enumerable.Range(100, 300).Select(n => _cluster.Operator.PutAsync($"shop/{n}", "before the token")));
        await using LatticeClient shop = await ConnectAsync("shop", "write:shop/ write:shop/1");
        await Task.WhenAll(Enumerable.Range(100, 400).Select(n => shop.PutAsync($"shop/{n}", "ab")));
        await shop.PutAsync("shop/expires", "", TimeSpan.FromMilliseconds(100));
        await AssertRecordsAsync(400);
        byte[] backup = await _cluster.Nodes.BackUpAsync(_cluster.OperatorToken);

        var split = new OperationRequest
        {
            Id = Guid.NewGuid(),
            Kind = Lattice.Grains.OperationKind.SplitGroup,
            Group = 1,
            Who = "test",
        };
        Assert.Null((await _cluster.Operator.Administration.StartOperationAsync(split)).Refusal);
        await shop.DeletePrefixAsync("shop/1");
        await Eventually.HoldsAsync(
            () => _cluster.Operator.Administration.FindOperationAsync(split.Id),
            r => r!.HasEnded,
            Timeout,
            "the split"
        );
        Assert.Equal(3, _cluster.Nodes[1].Host.Catalog.Groups.Length);
        await AssertRecordsAsync(300);

        await _cluster.Nodes.RestoreAsync(backup);
        await AssertRecordsAsync(400);

        Task AssertRecordsAsync(int count) => UsageAsync(usage => (usage.Records, usage.Bytes) == (count, count * "shop/100ab".Length));
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private async Task<LatticeClient> ConnectAsync(string name, string grants) =>
        await _cluster.ConnectAsync(await _cluster.CreateAsync(name, grants));

    private async Task UpdateAsync(TokenChange change) =>
        Assert.Equal(TokenOutcome.Done, (await _cluster.Operator.Administration.UpdateTokenAsync(change, "test")).Outcome);

    private Task<ApplicationUsage> UsageAsync(Func<ApplicationUsage, bool> isExpected) =>
        Eventually.HoldsAsync(
            async () =>
                (await _cluster.Operator.Administration.UsageAsync()).Applications.FirstOrDefault(usage => usage.Name == "shop") ?? new(""),
            isExpected,
            Timeout,
            "the usage is right"
        );
}
