using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.Grains.Access;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.HttpApi;

/// <summary>The HTTP API together with tokens, quotas, a full disk, a stop and a lost majority.</summary>
[Full(Part.Http)]
public sealed class HttpFailureTests
{
    [Fact]
    public async Task Quotas_reject_writes_but_neither_deletes_nor_renewals()
    {
        await using TokenCluster cluster = await TokenCluster.StartAsync(configure: ApiCaller.SwitchOn());
        string small = await cluster.CreateAsync("small", "write:small/", token => token with { QuotaBytes = 1000 });
        string slow = await cluster.CreateAsync("slow", "write:slow/", token => token with { QuotaRequests = 5 });
        using var ofSmall = ApiCaller.Of(cluster.Nodes, token: small);
        using var ofSlow = ApiCaller.Of(cluster.Nodes, token: slow);
        string lease = (string)(await ofSlow.SendAsync("POST leases?ttl=1h")).Json["lease"]!;

        (await UntilRejectedAsync(ofSmall, "PUT records/small/a", new string('x', 2000))).AssertNotApplied(507, "bytes-quota");
        Assert.Equal(200, (await ofSmall.SendAsync("DELETE records/small/a")).Status);
        (await UntilRejectedAsync(ofSlow, "PUT records/slow/a", "")).AssertNotApplied(429, "request-quota");
        Answer[] renewals = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => ofSlow.SendAsync($"POST leases/{lease}/renew?ttl=1h")));
        Assert.All(renewals, answer => Assert.Equal(200, answer.Status));
    }

    [Fact]
    public async Task Each_token_has_its_own_idempotency_keys_and_their_receipts_count_towards_its_quota()
    {
        const string Header = "Idempotency-Key: same";
        await using TokenCluster cluster = await TokenCluster.StartAsync(configure: ApiCaller.SwitchOn());
        string small = await cluster.CreateAsync("small", "write:small/", token => token with { QuotaBytes = 1000 });
        using var ofSmall = ApiCaller.Of(cluster.Nodes, token: small);
        using var ofOther = ApiCaller.Of(cluster.Nodes, token: await cluster.CreateAsync("other", "write:other/"));
        Answer first = await ofSmall.SendAsync("PUT records/small/a", "", Header);
        Assert.Equal((200, 200), (first.Status, (await ofOther.SendAsync("PUT records/other/a", "", Header)).Status));
        (await ofOther.SendAsync("PUT records/small/a", "", Header)).AssertUnknown(403, "forbidden");

        Answer rejected = await Eventually.HoldsAsync(
            () => ofSmall.SendAsync("PUT records/small/a", "", $"Idempotency-Key: {Guid.NewGuid()}"),
            answer => answer.Status != 200,
            ApiCaller.Timeout,
            "the receipts fill the quota"
        );

        rejected.AssertNotApplied(507, "bytes-quota");
        Assert.Equal(first.Text, (await ofSmall.SendAsync("PUT records/small/a", "", Header)).Text);
        await cluster.Operator.PutAsync("small/large", new string('x', 10_000));
        const string DeleteOrRead = """
            {"compare":[{"key":"small/large","found":false}],"then":[{"delete":{"key":"small/a"}}],"else":[{"get":{"key":"small/large"}}]}
            """;
        Answer read = await ofSmall.SendAsync("POST transactions", DeleteOrRead, "Idempotency-Key: read");
        Assert.Equal(10_000, ((string?)read.Json["results"]?[0]?["value"])?.Length);
        (await ofSmall.SendAsync("POST transactions", DeleteOrRead, "Idempotency-Key: read")).AssertNotApplied(410, "answer-lost");
        Assert.True((bool?)(await ofSmall.SendAsync("DELETE records/small/a", null, "Idempotency-Key: delete")).Json["deleted"]);
    }

    [Fact]
    public async Task A_repetition_shows_no_record_that_its_token_may_no_longer_read()
    {
        const string Body = """
            {"compare":[{"key":"shop/a","found":true}],"then":[{"delete":{"key":"shop/a"}}],"else":[{"get":{"key":"secret"}}]}
            """;
        await using TokenCluster cluster = await TokenCluster.StartAsync(configure: ApiCaller.SwitchOn());
        await cluster.Operator.PutAsync("secret", "hidden value");
        using var before = ApiCaller.Of(cluster.Nodes, token: await cluster.CreateAsync("shop", "write:shop/ read:secret"));
        Answer first = await before.SendAsync("POST transactions", Body, "Idempotency-Key: same");
        Assert.Contains("hidden value", first.Text, StringComparison.Ordinal);
        Assert.Equal(first.Text, (await before.SendAsync("POST transactions", Body, "Idempotency-Key: same")).Text);

        Assert.Equal(TokenOutcome.Done, (await cluster.Operator.Administration.RevokeTokenAsync("shop", "test")).Outcome);
        using var after = ApiCaller.Of(cluster.Nodes, token: await cluster.CreateAsync("shop", "write:shop/"));

        (await after.SendAsync("POST transactions", Body, "Idempotency-Key: same")).AssertUnknown(403, "forbidden");
        (await before.SendAsync("POST transactions", Body, "Idempotency-Key: same")).AssertUnknown(401, "unauthenticated");
    }

    [Theory]
    [InlineData("", 8, "[network] proxies")]
    [InlineData("10.0.0.5, 127.0.0.0/8", 16, "max_connections")]
    public async Task A_connection_beyond_the_limit_gets_the_reason(string proxies, int allowed, string remedy)
    {
        Func<NodeSettings, NodeSettings> switchOn = ApiCaller.SwitchOn();
        await using var cluster = new InProcessCluster(nodes: 1)
        {
            ConfigureNode = s => switchOn(s) with { MaxConnections = 16, Proxies = proxies },
        };
        await cluster.StartAsync();
        using var api = ApiCaller.Of(cluster);
        IAsyncEnumerator<SseItem<string>>[] watchers =
        [
            .. Enumerable.Range(0, allowed).Select(_ => api.WatchAsync("w/").GetAsyncEnumerator()),
        ];
        await Assert.AllAsync(watchers, async events => Assert.True(await events.MoveNextAsync()));

        Answer answer = await api.SendAsync("PUT records/a", "");

        answer.AssertNotApplied(503, "overloaded");
        Assert.Contains(remedy, (string?)answer.Json["detail"], StringComparison.Ordinal);
        await Task.WhenAll(watchers.Select(events => events.DisposeAsync().AsTask()));
    }

    [Fact]
    public async Task Only_a_valid_token_passes_also_from_a_page_and_its_revocation_ends_its_watch()
    {
        await using TokenCluster cluster = await TokenCluster.StartAsync(configure: ApiCaller.SwitchOn());
        using var shop = ApiCaller.Of(cluster.Nodes, token: await cluster.CreateAsync("shop", "write:shop/"));
        using var stranger = ApiCaller.Of(cluster.Nodes);
        (await stranger.SendAsync("GET records/shop/a")).AssertNotApplied(401, "unauthenticated");
        (await stranger.SendAsync("GET records/shop/a", null, "Authorization: Bearer guess")).AssertNotApplied(401, "unauthenticated");
        Assert.Equal(200, (await stranger.SendAsync("GET openapi.json")).Status);
        Assert.Equal(200, (await shop.SendAsync("PUT records/shop/a", "", "Origin: https://shop.example", "Host: shop.example")).Status);
        await using IAsyncEnumerator<SseItem<string>> events = shop.WatchAsync("shop/").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        Assert.Equal(TokenOutcome.Done, (await cluster.Operator.Administration.RevokeTokenAsync("shop", "test")).Outcome);

        Assert.Equal("unauthenticated", await ReadProblemAsync(events));
        (await shop.SendAsync("GET records/shop/a")).AssertNotApplied(401, "unauthenticated");
    }

    [Fact]
    public async Task After_a_restore_exactly_the_writes_that_it_has_undone_are_executed_again()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { ConfigureNode = ApiCaller.SwitchOn() };
        await cluster.StartAsync();
        using var api = ApiCaller.Of(cluster);
        string[] kept = await IncrementAsync("kept");
        byte[] backup = await cluster.BackUpAsync();
        await IncrementAsync("undone");

        await cluster.RestoreAsync(backup);

        Assert.Equal(kept, await IncrementAsync("kept"));
        await IncrementAsync("undone");
        Assert.Equal("16", (await api.SendAsync("GET records/count")).Text);

        // Some of these receipts are in the other group. So the node has to accept the revisions that the restore has raised.
        async Task<string[]> IncrementAsync(string name)
        {
            const string Body = """{"then":[{"increment":{"key":"count"}}]}""";
            Answer[] answers = await Task.WhenAll(
                Enumerable.Range(0, 8).Select(number => api.SendAsync("POST transactions", Body, $"Idempotency-Key: {name}-{number}"))
            );
            Assert.All(answers, answer => Assert.Equal(200, answer.Status));
            return [.. answers.Select(answer => answer.Text)];
        }
    }

    [Fact]
    public async Task A_full_disk_rejects_writes_and_serves_reads_and_deletes()
    {
        await using var cluster = new InProcessCluster(nodes: 1) { ConfigureNode = ApiCaller.SwitchOn() };
        await cluster.StartAsync();
        using var api = ApiCaller.Of(cluster);
        Assert.Equal(200, (await api.SendAsync("PUT records/a", "kept")).Status);
        Assert.Equal(200, (await api.SendAsync("PUT records/job", new string('x', 20_000))).Status);

        await cluster.RestartAsync(isDiskFull: true);

        (await api.SendAsync("PUT records/a", "new")).AssertNotApplied(507, "disk-full");
        Assert.Equal("kept", (await api.SendAsync("GET records/a")).Text);
        const string Take = """{"then":[{"get":{"key":"job"}},{"delete":{"key":"job"}}]}""";
        Assert.Equal(200, (await api.SendAsync("POST transactions", Take, "Idempotency-Key: take")).Status);
        (await api.SendAsync("POST transactions", Take, "Idempotency-Key: take")).AssertApplied(410, "answer-lost");
        Assert.Equal(200, (await api.SendAsync("DELETE records/a")).Status);
        (await api.SendAsync("PUT records/a", "new", "Idempotency-Key: put")).AssertNotApplied(507, "disk-full");
        Assert.Equal(200, (await api.SendAsync("DELETE records/a", null, "Idempotency-Key: delete")).Status);
    }

    [Fact]
    public async Task A_disk_that_is_too_full_for_the_lookup_of_a_receipt_leaves_the_outcome_unknown()
    {
        await using var cluster = new InProcessCluster(1) { ConfigureNode = ApiCaller.SwitchOn() };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        using var api = ApiCaller.Of(cluster, 1);
        Assert.Equal(200, (await api.SendAsync("PUT records/a", "1", "Idempotency-Key: put")).Status);

        await cluster.RestartAsync(isDiskFull: true, allowsDeletes: false);

        (await api.SendAsync("PUT records/a", "1", "Idempotency-Key: put")).AssertUnknown(507, "disk-full");
    }

    [Fact]
    public async Task Nodes_that_all_start_on_full_disks_find_each_other_and_each_serves_deletes()
    {
        await using var cluster = new InProcessCluster { ConfigureNode = ApiCaller.SwitchOn() };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();

        await cluster.RestartAsync(isDiskFull: true);

        await using LatticeClient client = await cluster.ConnectAsync();
        await InProcessCluster.WaitForStatusAsync(client, status => status.Nodes.Count(node => node.HasNoRoom) == 3, "all nodes answer");
        foreach (int node in cluster.Nodes)
        {
            using var api = ApiCaller.Of(cluster, node);
            for (int key = 0; key < 8; key++)
            {
                Assert.Equal(200, (await api.SendAsync($"DELETE records/{key}")).Status);
                (await api.SendAsync($"PUT records/{key}", "new")).AssertNotApplied(507, "disk-full");
            }
        }
    }

    [Fact]
    public async Task A_node_that_stops_or_has_lost_its_majority_ends_its_watches_and_says_what_became_of_a_write()
    {
        await using var cluster = new InProcessCluster { ConfigureNode = ApiCaller.SwitchOn() };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        using var last = ApiCaller.Of(cluster, node: 1);
        using var stopping = ApiCaller.Of(cluster, node: 2);
        await using IAsyncEnumerator<SseItem<string>> onLast = last.WatchAsync("").GetAsyncEnumerator();
        await using IAsyncEnumerator<SseItem<string>> onStopping = stopping.WatchAsync("").GetAsyncEnumerator();
        Assert.True(await onLast.MoveNextAsync() && await onStopping.MoveNextAsync());

        await cluster.StopAsync(2);
        await cluster.StopAsync(3);

        Assert.Equal("unavailable", await ReadProblemAsync(onStopping));
        Task<Answer> repeated = last.SendAsync("PUT records/a", "", "Idempotency-Key: perhaps-sent-before");
        Answer[] answers = await Task.WhenAll(last.SendAsync("GET records/a"), last.SendAsync("PUT records/a", ""));
        Assert.All(answers, answer => answer.AssertNotApplied(503, "unavailable"));
        Assert.Equal("unknown", (string?)(await repeated).Json["outcome"]);
        Assert.DoesNotContain("nothing was done", (await repeated).Text, StringComparison.OrdinalIgnoreCase);
        Assert.Equal("unavailable", await ReadProblemAsync(onLast));
        await cluster.StartAsync(2, 3);
        await cluster.WaitUntilLedAsync();
        (await last.SendAsync("GET records/a")).AssertNotApplied(404, "not-found");
    }

    private static Task<Answer> UntilRejectedAsync(ApiCaller api, string line, string body) =>
        Eventually.HoldsAsync(() => api.SendAsync(line, body), answer => answer.Status != 200, ApiCaller.Timeout, "the quota is reached");

    /// <summary>Returns the code of the last event.</summary>
    private static async Task<string?> ReadProblemAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        while (events.Current.EventType != "problem")
        {
            Assert.True(await events.MoveNextAsync());
        }

        string? code = (string?)JsonNode.Parse(events.Current.Data)!["code"];
        Assert.False(await events.MoveNextAsync());
        return code;
    }
}
