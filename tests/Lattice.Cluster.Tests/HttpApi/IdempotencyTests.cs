using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;
using Lattice.Silo.HttpApi;

namespace Lattice.Cluster.Tests.HttpApi;

/// <summary>Requests with an <c>Idempotency-Key</c>, on a node with two groups.</summary>
public sealed class IdempotencyTests(HttpApiTests.OpenNode node) : IClassFixture<HttpApiTests.OpenNode>
{
    private readonly string _key = Guid.NewGuid().ToString();

    private LatticeClient Client => node.Client;

    [Fact]
    public async Task Concurrent_repetitions_increment_once_and_all_get_the_same_answer()
    {
        // Keys of both groups, so that each receipt is once in the group that decides, and once in the other.
        for (int number = 0; number < 8; number++)
        {
            string body = $$$"""{"then":[{"increment":{"key":"once/{{{number}}}","by":30}}]}""";
            string header = $"Idempotency-Key: {_key}-{number}";

            Answer[] answers = await Task.WhenAll(
                Enumerable.Range(0, 5).Select(_ => node.Api.SendAsync("POST transactions", body, header))
            );

            Assert.Equal("30", (await Client.GetAsync($"once/{number}"))!.Text);
            Assert.Contains("\"value\":\"30\"", Assert.Single(answers.Select(answer => answer.Text).Distinct()), StringComparison.Ordinal);
            Assert.Equal(4, answers.Count(answer => answer.Headers.ContainsKey(IdempotentWrite.ReplayedHeader)));
        }
    }

    [Theory]
    [InlineData("PUT records/late/put", "late/put", "first")]
    [InlineData("DELETE records/late/delete", "late/delete", null)]
    [InlineData("POST transactions", "late/then", """{"then":[{"put":{"key":"late/then","value":"1"}}]}""")]
    [InlineData("POST transactions", "late/else", """{"compare":[{"key":"no","found":true}],"else":[{"delete":{"key":"late/else"}}]}""")]
    public async Task A_late_repetition_gets_the_first_answer_and_keeps_a_newer_value(string line, string key, string? body)
    {
        await Client.PutAsync(key, "older");
        Answer first = await SendAsync(line, body);
        await Client.PutAsync(key, "newer");

        Answer repeated = await SendAsync(line, body);

        Assert.Equal((200, first.Text), (repeated.Status, repeated.Text));
        Assert.Equal(first.Headers.GetValueOrDefault("ETag"), repeated.Headers.GetValueOrDefault("ETag"));
        Assert.Equal("newer", (await Client.GetAsync(key))!.Text);
    }

    [Fact]
    public async Task A_condition_that_has_failed_stays_failed_and_one_that_has_held_stays_so_too()
    {
        await Client.PutAsync("verdict", "taken");
        (await SendAsync("PUT records/verdict", "mine", "If-None-Match: *")).AssertNotApplied(412, "condition-failed");
        await Client.DeleteAsync("verdict");

        (await SendAsync("PUT records/verdict", "mine", "If-None-Match: *")).AssertNotApplied(412, "condition-failed");
        Assert.Null(await Client.GetAsync("verdict"));

        string[] other = ["If-None-Match: *", $"Idempotency-Key: \"{_key}-2\""];
        Assert.Equal(200, (await node.Api.SendAsync("PUT records/verdict", "mine", other)).Status);
        Assert.Equal(200, (await node.Api.SendAsync("PUT records/verdict", "mine", other)).Status);
    }

    [Theory]
    [InlineData("PUT records/reused/a", "other body", "")]
    [InlineData("PUT records/reused/b", "body", "")]
    [InlineData("PUT records/reused/a?ttl=1h", "body", "")]
    [InlineData("PUT records/reused/a", "body", "If-Match: *")]
    [InlineData("DELETE records/reused/a", null, "")]
    [InlineData("POST transactions", """{"then":[{"delete":{"key":"reused/a"}}]}""", "")]
    [InlineData("POST leases?ttl=1h", null, "")]
    public async Task The_same_key_with_another_request_is_an_error(string line, string? body, string header)
    {
        string revision = (string)(await SendAsync("PUT records/reused/a", "body")).Json["revision"]!;

        (await SendAsync(line, body, header.Length == 0 ? [] : [header])).AssertNotApplied(422, "idempotency-key-reused");

        Assert.Equal([revision], await Client.ScanPrefixAsync("reused/").Select(found => $"{found.Record.Revision}").ToListAsync());
    }

    [Fact]
    public async Task A_repeated_grant_returns_the_same_lease_and_a_put_is_recognized_after_its_lease_has_ended()
    {
        string lease = (string)(await SendAsync("POST leases?ttl=1h", null)).Json["lease"]!;
        Assert.Equal(lease, (string?)(await SendAsync("POST leases?ttl=1h", null)).Json["lease"]);
        string header = $"Idempotency-Key: {_key}-put";
        Answer put = await node.Api.SendAsync($"PUT records/with-lease?lease={lease}", "", header);

        await node.Api.SendAsync($"DELETE leases/{lease}");

        Assert.Equal(put.Text, (await node.Api.SendAsync($"PUT records/with-lease?lease={lease}", "", header)).Text);
        Assert.Null(await Client.GetAsync("with-lease"));
    }

    [Fact]
    public async Task A_repetition_gets_the_large_record_that_the_first_request_has_taken()
    {
        const string Body = """{"then":[{"get":{"key":"job"}},{"delete":{"key":"job"}}]}""";
        await Client.PutAsync("job", new string('x', 500_000));
        Answer first = await SendAsync("POST transactions", Body);

        Answer repeated = await SendAsync("POST transactions", Body);

        Assert.Equal(500_000, ((string?)repeated.Json["results"]?.AsArray().FirstOrDefault()?["value"])?.Length);
        Assert.Equal((200, first.Text), (repeated.Status, repeated.Text));
    }

    [Fact]
    public async Task A_repetition_is_an_error_if_the_results_were_too_large_to_keep()
    {
        const string Body = """{"then":[{"increment":{"key":"big/count"}},{"get":{"key":"big/one"}},{"get":{"key":"big/two"}}]}""";
        await Client.PutAsync("big/one", new string('x', 600_000));
        await Client.PutAsync("big/two", new string('x', 600_000));
        Answer first = await SendAsync("POST transactions", Body);

        Answer repeated = await SendAsync("POST transactions", Body);

        Assert.Equal(3, first.Json["results"]!.AsArray().Count);
        repeated.AssertApplied(410, "answer-lost");
        Assert.Equal((true, (string?)first.Json["revision"]), ((bool?)repeated.Json["succeeded"], (string?)repeated.Json["revision"]));
        Assert.Equal("1", (await Client.GetAsync("big/count"))!.Text);
    }

    [Fact]
    public async Task A_repetition_is_an_error_if_version_0_6_0_has_dropped_the_results()
    {
        const string Body = """{"then":[{"increment":{"key":"former/count"}}]}""";
        var former = new WriteAnswer(200, 0, """{"succeeded":true,"revision":"7","results":[],"resultsLost":true}"""u8.ToArray());
        await SendAndChangeReceiptAsync("POST transactions", Body, receipt => receipt with { Answer = former });

        Answer repeated = await SendAsync("POST transactions", Body);

        repeated.AssertApplied(410, "answer-lost");
        Assert.Equal("7", (string?)repeated.Json["revision"]);
    }

    [Fact]
    public async Task A_transaction_with_a_key_may_have_as_many_operations_as_one_without()
    {
        IEnumerable<string> puts = Enumerable.Range(0, 128).Select(number => $$$"""{"put":{"key":"{full}/{{{number}}}","value":""}}""");
        string body = $$"""{"then":[{{string.Join(',', puts)}}]}""";

        // Some of these receipts are in the group of the tag.
        for (int number = 0; number < 12; number++)
        {
            Assert.Equal(200, (await node.Api.SendAsync("POST transactions", body, $"Idempotency-Key: full-{number}")).Status);
        }
    }

    [Fact]
    public async Task A_transaction_that_only_reads_leaves_no_receipt()
    {
        int before = (await ReadReceiptsAsync()).Count;

        Assert.Equal(200, (await SendAsync("POST transactions", """{"then":[{"get":{"key":"any"}}]}""")).Status);

        Assert.Equal(before, (await ReadReceiptsAsync()).Count);
    }

    [Fact]
    public async Task A_write_whose_node_failed_before_it_stored_the_answer_is_not_executed_again()
    {
        const string Body = """{"then":[{"increment":{"key":"lost/count"}}]}""";
        await SendAndChangeReceiptAsync("POST transactions", Body, receipt => receipt with { AwaitsAnswer = true, Answer = null });

        Answer repeated = await SendAsync("POST transactions", Body);

        repeated.AssertApplied(410, "answer-lost");
        Assert.True((bool?)repeated.Json["succeeded"]);
        Assert.Equal("1", (await Client.GetAsync("lost/count"))!.Text);
    }

    [Fact]
    public async Task A_repeated_delete_is_an_error_if_it_is_unknown_whether_the_record_existed()
    {
        await SendAndChangeReceiptAsync("DELETE records/lost/record", null, receipt => receipt with { Answer = null });

        (await SendAsync("DELETE records/lost/record", null)).AssertApplied(410, "answer-lost");
    }

    [Fact]
    public async Task A_receipt_expires_after_an_hour_and_is_in_no_list_or_watch()
    {
        WatchToken start = await Client.GetWatchTokenAsync(KeyRange.All);

        await SendAsync("PUT records/hidden", "");

        List<ScannedRecord> receipts = await ReadReceiptsAsync();
        Assert.NotEmpty(receipts);
        Assert.All(receipts, found => Assert.InRange((found.Record.ExpiresAt - DateTimeOffset.UtcNow)!.Value.TotalMinutes, 40, 61));
        Assert.DoesNotContain(await Client.ScanAsync(keysOnly: true).ToListAsync(), found => SystemKeys.IsSystem(found.Key.Span));
        IAsyncEnumerable<Change> changes = Client.WatchAsync(KeyRange.All, start, WatchOptions.ReportProgress);
        Assert.Equal("hidden", Assert.Single(await changes.TakeWhile(change => change.Kind != ChangeKind.Progress).ToListAsync()).KeyText);
    }

    private Task<Answer> SendAsync(string line, string? body, params string[] headers) =>
        node.Api.SendAsync(line, body, [.. headers, $"Idempotency-Key: {_key}"]);

    private async Task SendAndChangeReceiptAsync(string line, string? body, Func<Receipt, Receipt> change)
    {
        List<ScannedRecord> before = await ReadReceiptsAsync();
        await SendAsync(line, body);
        ScannedRecord stored = Assert.Single(await ReadReceiptsAsync(), found => !before.Exists(known => known.KeyText == found.KeyText));
        Operation put = Operation.Put(stored.Key, change(Receipt.Decode(stored.Record.Value)!).Encode(), TimeSpan.FromHours(1));
        await Client.ExecuteAsync(new Command([], [put]) { Step = TransactionStep.Execute });
    }

    private async Task<List<ScannedRecord>> ReadReceiptsAsync()
    {
        byte[] start = SystemKeys.Start(SystemKind.Receipt);
        return await Client.ScanAsync(start, SystemKeys.After(start)).ToListAsync();
    }
}
