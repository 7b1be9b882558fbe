using System.Buffers.Text;
using System.Net;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Node.Settings;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Lattice.Cluster.Tests.HttpApi;

/// <summary>The routes of a node with two groups, beside a .NET client.</summary>
public sealed class HttpApiTests(HttpApiTests.OpenNode node) : IClassFixture<HttpApiTests.OpenNode>
{
    // Far more than the buffers of both sockets hold.
    private const int LargeChanges = 40;

    private ApiCaller Api => node.Api;

    private ConnectionMemory Memory => node.Cluster[1].Services.GetRequiredService<ConnectionMemory>();

    private LatticeClient Client => node.Client;

    [Fact]
    public async Task A_record_is_shared_with_the_client_and_its_tag_is_its_revision()
    {
        Answer put = await Api.SendAsync("PUT records/shared/a?ttl=1h", "one");
        LatticeRecord stored = (await Client.GetAsync("shared/a"))!;
        Assert.Equal(("one", $"\"{stored.Revision}\""), (stored.Text, put.Headers["ETag"]));
        Assert.Equal($$"""{"key":"shared/a","revision":"{{stored.Revision}}"}""", put.Text);
        Assert.Equal(
            stored.ExpiresAt,
            DateTimeOffset.Parse((await Api.SendAsync("HEAD records/shared/a")).Headers["Lattice-Expires"], null)
        );

        ulong revision = await Client.PutAsync("shared/a", "<script>two</script>");
        Answer read = await Api.SendAsync("GET records/shared/a", null, "Accept: text/html");
        Assert.Equal((200, "<script>two</script>", $"\"{revision}\""), (read.Status, read.Text, read.Headers["ETag"]));
        Assert.Equal(("application/octet-stream", "nosniff"), (read.Headers["Content-Type"], read.Headers["X-Content-Type-Options"]));
        Assert.Equal(304, (await Api.SendAsync("GET records/shared/a", null, $"If-None-Match: \"{revision}\"")).Status);

        Assert.True((bool)(await Api.SendAsync("DELETE records/shared/a")).Json["deleted"]!);
        Assert.False((bool)(await Api.SendAsync("DELETE records/shared/a")).Json["deleted"]!);
        (await Api.SendAsync("GET records/shared/a")).AssertNotApplied(404, "not-found");
    }

    [Fact]
    public async Task A_write_whose_condition_fails_changes_nothing_and_names_the_present_revision()
    {
        (await Api.SendAsync("PUT records/guarded", "0", "If-Match: *")).AssertNotApplied(412, "condition-failed");
        string first = (await Api.SendAsync("PUT records/guarded", "1", "If-None-Match: *")).Headers["ETag"];
        string second = (await Api.SendAsync("PUT records/guarded", "2", $"If-Match: {first}")).Headers["ETag"];

        Answer[] late =
        [
            await Api.SendAsync("PUT records/guarded", "3", "If-None-Match: *"),
            await Api.SendAsync("PUT records/guarded", "3", $"If-Match: {first}"),
            await Api.SendAsync("DELETE records/guarded", null, $"If-Match: {first}"),
            await Api.SendAsync("DELETE records/guarded", null, "If-None-Match: *"),
            await Api.SendAsync("GET records/guarded", null, $"If-Match: {first}"),
        ];

        Assert.All(late, answer => answer.AssertNotApplied(412, "condition-failed"));
        Assert.All(late, answer => Assert.Equal(second, answer.Headers["ETag"]));
        Assert.Equal("2", (await Client.GetAsync("guarded"))!.Text);
    }

    [Theory]
    [InlineData("k1/a%2Fb", "k1/a/b")]
    [InlineData("k2%252Fb", "k2%2Fb")]
    [InlineData("k3/../../../x", "k3/../../../x")]
    [InlineData("%2E%2E", "..")]
    [InlineData("/k4//a/", "/k4//a/")]
    [InlineData("k5%20a+b%3F%23", "k5 a+b?#")]
    [InlineData("k6%FF%C3%28", "k6\u00ff\u00c3(")]
    [InlineData("azcA_w?encoding=base64", "k7\0\u00ff")]
    [InlineData("azgA/w==?encoding=base64", "k8\0\u00ff")]
    public async Task Any_key_can_be_named(string target, string latin1)
    {
        byte[] key = Encoding.Latin1.GetBytes(latin1);

        Assert.Equal(200, (await Api.SendAsync($"PUT records/{target}", target)).Status);

        Assert.Equal(target, (await Client.GetAsync(key))?.Text);
        Assert.Equal(target, (await Api.SendAsync($"GET records/{target}")).Text);
        string percent = string.Concat(key.Select(value => $"%{value:x2}"));
        foreach (string prefix in (string[])[percent, $"{Base64Url.EncodeToString(key)}&encoding=base64"])
        {
            JsonNode listed = Assert.Single((await Api.SendAsync($"GET records?prefix={prefix}")).Json["records"]!.AsArray())!;
            Assert.Equal(
                key,
                listed["key"] is { } text ? Encoding.UTF8.GetBytes((string)text!) : Convert.FromBase64String((string)listed["keyBase64"]!)
            );
        }
    }

    [Theory]
    [InlineData("PUT records/bad?tll=5", "", 400, "no parameter 'tll'")]
    [InlineData("PUT records/bad?ttl=5&ttl=6", "", 400, "twice")]
    [InlineData("PUT records/bad?ttl=", "", 400, "is no time")]
    [InlineData("PUT records/bad?ttl=0", "", 400, "is no time")]
    [InlineData("PUT records/bad?lease=", "", 400, "is no lease")]
    [InlineData("PUT records/bad?ttl=5&lease=1", "", 400, "either")]
    [InlineData("PUT records/bad", "If-Match: \"abc\"", 400, "not one revision")]
    [InlineData("PUT records/bad", "If-Match: ", 400, "not one revision")]
    [InlineData("PUT records/bad", "If-None-Match: \"1\"", 400, "either")]
    [InlineData("PUT records/bad", "Content-Encoding: gzip", 415, "Content-Encoding")]
    [InlineData("PUT records/bad%", "", 400, "percent")]
    [InlineData("PUT records/", "", 400, "empty")]
    [InlineData("PUT records/%FF%FFlattice/x", "", 400, "reserved")]
    [InlineData("POST records/bad", "", 405, "PUT")]
    [InlineData("GET record/bad", "", 404, "openapi.json")]
    [InlineData("GET records?limit=many", "", 400, "limit=many is no whole number")]
    [InlineData("GET records?prefix=a&continuation=Yg", "", 400, "continuation")]
    [InlineData("GET records?prefix=a&to=b", "", 400, "either a prefix")]
    [InlineData("GET records?keysOnly=yes", "", 400, "neither true nor false")]
    [InlineData("GET watch?after=nonsense", "", 400, "position")]
    [InlineData("GET watch?prefix=a&key=a", "", 400, "either a prefix")]
    [InlineData("GET watch?key=", "", 400, "0 bytes")]
    [InlineData("PUT records/bad", "Idempotency-Key: \"\"", 400, "1 to 255")]
    [InlineData("POST leases", "", 400, "?ttl=30s")]
    [InlineData("POST transactions", "", 400, "Write it as")]
    public async Task A_bad_request_is_explained_and_writes_nothing(string line, string header, int status, string explanation)
    {
        Answer answer = await Api.SendAsync(line, "value", header.Length == 0 ? [] : [header]);

        answer.AssertNotApplied(status, status is 404 or 405 ? "no-route" : "invalid-request");
        Assert.Contains(explanation, (string?)answer.Json["detail"], StringComparison.Ordinal);
        Assert.Null(await Client.GetAsync("bad"));
    }

    [Theory]
    [InlineData("Origin: https://example.org", "foreign-origin")]
    [InlineData("Origin: null", "foreign-origin")]
    [InlineData("Sec-Fetch-Site: cross-site", "foreign-origin")]
    [InlineData("Sec-Fetch-Site: same-site", "foreign-origin")]
    [InlineData("Host: rebound.example.org:8101", "unknown-host")]
    [InlineData("Host: 127.0.0.1.example.org", "unknown-host")]
    public async Task A_web_page_can_neither_read_nor_write(string header, string code)
    {
        // A token that nothing checks proves nothing.
        string[] headers = [header, "Authorization: Bearer anything"];

        (await Api.SendAsync("GET records", null, headers)).AssertNotApplied(403, code);
        (await Api.SendAsync("POST transactions", """{"then":[{"put":{"key":"page","value":""}}]}""", headers)).AssertNotApplied(403, code);
        Assert.Null(await Client.GetAsync("page"));
    }

    [Theory]
    [InlineData("Host: localhost:8101")]
    [InlineData("Host: [::1]:8101")]
    [InlineData("Host: Store.example.org")]
    [InlineData("Sec-Fetch-Site: none")]
    public async Task Known_names_and_the_address_bar_are_accepted(string header) =>
        Assert.Equal(200, (await Api.SendAsync("GET records?prefix=none", null, header)).Status);

    [Fact]
    public async Task A_body_over_the_limit_is_refused_before_it_is_sent_and_also_without_a_length()
    {
        using TcpClient raw = await SendRawAsync("PUT /v1/records/large HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1048577\r\n\r\n");
        using var reader = new StreamReader(raw.GetStream());
        Assert.StartsWith("HTTP/1.1 413", await reader.ReadLineAsync().WaitAsync(ApiCaller.Timeout), StringComparison.Ordinal);

        string value = new('x', 1 << 20);
        (await Api.SendAsync("PUT records/large", value + "x", "Transfer-Encoding: chunked")).AssertNotApplied(413, "too-large");
        Assert.Null(await Client.GetAsync("large"));
        Assert.Equal(200, (await Api.SendAsync("PUT records/large", value, "Transfer-Encoding: chunked")).Status);
        Assert.Equal(value, (await Api.SendAsync("GET records/large")).Text);
    }

    [Theory]
    [InlineData("small/", 10, 3, 3)]
    [InlineData("wide/", 600_000, 100, 2)]
    public async Task Pages_end_at_their_limit_or_size_and_together_have_each_record_once(string prefix, int bytes, int limit, int perPage)
    {
        string[] keys = [.. Enumerable.Range(0, 7).Select(number => $"{prefix}{number}")];
        await Task.WhenAll(keys.Select(key => Client.PutAsync(key, new string('x', bytes))));

        List<string[]> pages = [];
        for (string? continuation = ""; continuation is not null; )
        {
            JsonNode page = (await Api.SendAsync($"GET records?prefix={prefix}&limit={limit}&continuation={continuation}")).Json;
            pages.Add([.. page["records"]!.AsArray().Select(record => (string)record!["key"]!)]);
            continuation = (string?)page["continuation"];
        }

        Assert.Equal(keys.Chunk(perPage), pages);
    }

    [Fact]
    public async Task A_list_takes_a_range_and_can_leave_the_values_out()
    {
        await Task.WhenAll(Enumerable.Range(0, 5).Select(number => Client.PutAsync($"range/{number}", "value")));

        JsonNode first = (await Api.SendAsync("GET records?from=range%2F1&to=range/4&limit=2&keysOnly=true")).Json;
        JsonNode second = (await Api.SendAsync($"GET records?from=range/1&to=range/4&continuation={first["continuation"]}")).Json;

        Assert.Equal([("range/1", null), ("range/2", null)], RecordsOf(first));
        Assert.Equal([("range/3", "value")], RecordsOf(second));

        static IEnumerable<(string?, string?)> RecordsOf(JsonNode page) =>
            page["records"]!.AsArray().Select(record => ((string?)record!["key"], (string?)record["value"]));
    }

    [Fact]
    public async Task A_watch_of_one_key_ignores_the_keys_that_begin_with_it()
    {
        await using IAsyncEnumerator<SseItem<string>> events = Api.ReadEventsAsync("key=one%2Fa").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        await Client.PutAsync("one/ab", "");
        await Client.PutAsync("one/a", "");

        Assert.Equal("one/a", (string?)(await ReadChangeAsync(events))["key"]);
    }

    [Fact]
    public async Task The_port_of_the_API_says_whether_the_node_is_ready_under_a_known_name()
    {
        var ready = new Uri($"http://{node.Cluster.Settings(1).Http.Address}/health/ready");
        using var proxy = new HttpClient { DefaultRequestHeaders = { Host = "store.example.org" } };
        using var page = new HttpClient { DefaultRequestHeaders = { Host = "rebound.example.org" } };

        Assert.Equal("ready", await proxy.GetStringAsync(ready));
        using HttpResponseMessage refused = await page.GetAsync(ready);
        Assert.Equal(403, (int)refused.StatusCode);
    }

    [Fact]
    public async Task A_transaction_takes_the_revisions_that_it_returns()
    {
        const string Put = """{"put":{"key":"t/a","value":"1"}},{"increment":{"key":"t/b","by":"9007199254740993"}}""";
        JsonNode first = (await Api.SendAsync("POST transactions", $$"""{"then":[{{Put}}]}""")).Json;
        string unchanged = $$"""{"key":"t/a","revision":"{{(string?)first["revision"]}}"}""";
        string second = $$$"""{"compare":[{{{unchanged}}}],"then":[{{{Put}}}],"else":[{"get":{"key":"t/b"}}]}""";

        Assert.True((bool)(await Api.SendAsync("POST transactions", second)).Json["succeeded"]!);
        JsonNode repeated = (await Api.SendAsync("POST transactions", second)).Json;

        Assert.Equal((false, "18014398509481986"), ((bool)repeated["succeeded"]!, (string?)repeated["results"]![0]!["value"]));
    }

    [Fact]
    public async Task A_branch_that_could_never_run_is_rejected_whatever_the_comparison_says()
    {
        const string Put = """{"put":{"key":"never/then","value":"1"}}""";
        IEnumerable<string> large = Enumerable
            .Range(0, 5)
            .Select(i => $$$"""{"put":{"key":"never/{{{i}}}","value":"{{{new string('x', 1_000_000)}}}"}}""");

        Answer twice = await Api.SendAsync("POST transactions", $$"""{"then":[{{Put}}],"else":[{{Put}},{{Put}}]}""");
        Answer tooLarge = await Api.SendAsync("POST transactions", $$"""{"then":[{{Put}}],"else":[{{string.Join(',', large)}}]}""");

        twice.AssertNotApplied(400, "invalid-request");
        tooLarge.AssertNotApplied(413, "too-large");
        Assert.Null(await Client.GetAsync("never/then"));
    }

    [Fact]
    public async Task A_lease_is_renewed_and_its_revocation_deletes_its_records()
    {
        string lease = (string)(await Api.SendAsync("POST leases?ttl=1h")).Json["lease"]!;
        Assert.Equal(200, (await Api.SendAsync($"PUT records/leased?lease={lease}", "")).Status);
        Assert.Equal(200, (await Api.SendAsync($"POST leases/{lease}/renew?ttl=2h")).Status);
        Assert.Equal(TimeSpan.FromHours(2), (await Client.GetLeaseAsync(Convert.ToUInt64(lease, 16)))!.TimeToLive);
        Assert.NotNull(await Client.GetAsync("leased"));

        Assert.Equal(200, (await Api.SendAsync($"DELETE leases/{lease}")).Status);

        Assert.Null(await Client.GetAsync("leased"));
        (await Api.SendAsync($"POST leases/{lease}/renew?ttl=2h")).AssertNotApplied(409, "lease-ended");
        (await Api.SendAsync($"PUT records/leased?lease={lease}", "")).AssertNotApplied(409, "lease-ended");
    }

    [Fact]
    public async Task A_watch_resumes_after_any_event_and_a_value_cannot_forge_one()
    {
        const string Forged = "x\n\nevent: problem\ndata: {}\n\n";
        SseItem<string> start = await Api.WatchAsync("w/").FirstAsync();
        Assert.Equal("progress", start.EventType);
        await Client.PutAsync("w/a", Forged);
        await Client.DeleteAsync("w/a");

        SseItem<string> put = await NextChangeAsync(start);
        SseItem<string> delete = await NextChangeAsync(put);

        Assert.Equal(Forged, (string?)JsonNode.Parse(put.Data)!["value"]);
        Assert.Equal("delete", (string?)JsonNode.Parse(delete.Data)!["kind"]);
        (await Api.SendAsync($"GET watch?prefix=other/&after={put.EventId}")).AssertNotApplied(400, "invalid-request");

        ValueTask<SseItem<string>> NextChangeAsync(SseItem<string> after) =>
            Api.WatchAsync("w/", $"Last-Event-ID: {after.EventId}").FirstAsync(item => item.EventType == SseParser.EventTypeDefault);
    }

    [Fact]
    public async Task A_watcher_that_does_not_read_holds_little_memory_and_loses_nothing()
    {
        await using IAsyncEnumerator<SseItem<string>> events = Api.WatchAsync("slow/").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        await WriteLargeChangesAsync("slow/a");

        await Eventually.HoldsAsync(() => Memory.Bytes > 1 << 20, ApiCaller.Timeout, "the node waits for the watcher");
        Assert.InRange(Memory.Bytes, 0, 3 << 20);
        await ReadLargeChangesAsync(events);
    }

    [Fact]
    public async Task A_slow_watcher_gives_up_its_unread_changes_when_memory_is_short_and_gets_them_later()
    {
        await using IAsyncEnumerator<SseItem<string>> events = Api.WatchAsync("paused/").GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        await WriteLargeChangesAsync("paused/a");
        await Eventually.HoldsAsync(() => Memory.Bytes > 1 << 20, ApiCaller.Timeout, "the node waits for the watcher");

        using ConnectionMemory.Account others = Memory.Open(() => { });
        others.Add(MemoryBudget.Of(node.Cluster.Settings(1)).ConnectionBytes);

        // Only the event that is on its way stays.
        await Eventually.HoldsAsync(() => Memory.Bytes - others.Bytes < 400_000, ApiCaller.Timeout, "the unread changes are discarded");
        await ReadLargeChangesAsync(events);
    }

    [Fact]
    public async Task A_large_change_counts_once_for_all_its_watchers()
    {
        IAsyncEnumerator<SseItem<string>>[] watchers =
        [
            .. Enumerable.Range(0, 150).Select(_ => Api.WatchAsync("many/").GetAsyncEnumerator()),
        ];
        await Task.WhenAll(watchers.Select(async events => Assert.True(await events.MoveNextAsync())));

        // The second report of progress shows that a watcher has caught up, and so shares the query of the others.
        await Task.WhenAll(watchers.Select(async events => Assert.True(await events.MoveNextAsync())));
        await Client.PutAsync("many/a", new string('x', 1_000_000));

        await Eventually.HoldsAsync(() => Memory.Bytes > watchers.Length * (32 << 10), ApiCaller.Timeout, "all wait for their readers");
        Assert.InRange(Memory.Bytes, 0, 10_000_000);

        // All at once, because the node closes a connection that stays unread for long.
        await Task.WhenAll(watchers.Select(ReadAndCloseAsync));

        async Task ReadAndCloseAsync(IAsyncEnumerator<SseItem<string>> events)
        {
            Assert.Equal(1_000_000, ((string)(await ReadChangeAsync(events))["value"]!).Length);
            await events.DisposeAsync();
        }
    }

    [Fact]
    public async Task Large_requests_are_rejected_when_memory_is_short_and_small_ones_are_served()
    {
        string large = new('x', 100_000);
        await Client.PutAsync("short/large", large);
        using ConnectionMemory.Account others = Memory.Open(() => { });
        others.Add(3 * MemoryBudget.Of(node.Cluster.Settings(1)).ConnectionBytes);

        Answer[] rejected = [await Api.SendAsync("PUT records/short/new", large), await Api.SendAsync("GET records/short/large")];

        Assert.All(rejected, answer => answer.AssertNotApplied(503, "overloaded"));
        Assert.All(rejected, answer => Assert.Equal("1", answer.Headers["Retry-After"]));
        Assert.Equal(200, (await Api.SendAsync("PUT records/short/small", "x")).Status);
        (await Api.SendAsync("GET records/short/new")).AssertNotApplied(404, "not-found");
    }

    private static async Task<JsonNode> ReadChangeAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        do
        {
            Assert.True(await events.MoveNextAsync());
            Assert.NotEqual("problem", events.Current.EventType);
        } while (events.Current.EventType != SseParser.EventTypeDefault);

        return JsonNode.Parse(events.Current.Data)!;
    }

    private static async Task ReadLargeChangesAsync(IAsyncEnumerator<SseItem<string>> events)
    {
        for (int number = 0; number < LargeChanges; number++)
        {
            Assert.StartsWith($"{number} ", (string?)(await ReadChangeAsync(events))["value"], StringComparison.Ordinal);
        }
    }

    private async Task WriteLargeChangesAsync(string key)
    {
        for (int number = 0; number < LargeChanges; number++)
        {
            await Client.PutAsync(key, $"{number} {new string('x', 300_000)}");
        }
    }

    private async Task<TcpClient> SendRawAsync(string request)
    {
        var raw = new TcpClient();
        await raw.ConnectAsync(IPEndPoint.Parse(node.Cluster.Settings(1).Http.Address));
        await raw.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
        return raw;
    }

    public sealed class OpenNode : IAsyncLifetime
    {
        public InProcessCluster Cluster { get; } = new(nodes: 1) { ConfigureNode = ApiCaller.SwitchOn(hosts: "store.example.org") };

        public LatticeClient Client { get; private set; } = null!;

        internal ApiCaller Api { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            await Cluster.StartAsync();
            await Cluster.WaitUntilLedAsync();
            (Client, Api) = (await Cluster.ConnectAsync(), ApiCaller.Of(Cluster));
        }

        public async Task DisposeAsync()
        {
            Api.Dispose();
            await Client.DisposeAsync();
            await Cluster.DisposeAsync();
        }
    }
}
