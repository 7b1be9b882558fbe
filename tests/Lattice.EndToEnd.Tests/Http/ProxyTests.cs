using System.Collections.Concurrent;
using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Http;

/// <summary>Runs the configurations of <c>docs/proxies.md</c> with the real proxies.</summary>
[Full(Part.Http)]
public sealed class ProxyTests(ITestOutputHelper output) : IDisposable
{
    private const string Increment = """{"then":[{"increment":{"key":"paid"}}]}""";

    // The workers of nginx run as another user than the nodes.
    private readonly HttpNodes _nodes = new("[security]\ninsecure = true\n");
    private readonly HttpClient _http = new()
    {
        BaseAddress = new Uri($"http://127.0.0.1:{Ports.Free()}/v1/"),
        Timeout = HttpNodes.Deadline,
    };

    [Theory]
    [InlineData("nginx")]
    [InlineData("HAProxy")]
    public async Task A_proxy_keeps_keys_passes_watches_and_repeats_no_write_over_a_killed_leader_and_a_split(string name)
    {
        using LongProcess proxy = Start(name);
        await Eventually.HoldsAsync(IsListeningAsync, listens => listens, HttpNodes.Deadline, $"{name} listens: {proxy.Output}");
        await using LatticeClient client = await _nodes.ConnectAsync();

        await CheckKeysAsync(client);
        await CheckWatchAsync(client);
        await CheckIncrementsAsync(client);
    }

    public void Dispose()
    {
        _http.Dispose();
        _nodes.Dispose();
    }

    private LongProcess Start(string name)
    {
        string root = _nodes.Cluster.Root;
        string file = Path.Combine(root, "proxy.conf");
        string example = _nodes
            .Example($"## {name}", page: "docs/proxies.md")
            .Replace("127.0.0.1:8080", _http.BaseAddress!.Authority, StringComparison.Ordinal);
        if (name == "HAProxy")
        {
            File.WriteAllText(file, example + "\n");
            return new LongProcess(_nodes.Start("haproxy", "-db", "-f", file));
        }

        string[] folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        string paths = string.Concat(folders.Select(folder => $"{folder}_temp_path {root}/{folder};"));
        File.WriteAllText(
            file,
            $"daemon off; master_process off; pid {root}/nginx.pid; events {{ }} http {{ access_log off; {paths}\n{example}\n}}"
        );
        return new LongProcess(_nodes.Start("nginx", "-e", "stderr", "-c", file));
    }

    private async Task<bool> IsListeningAsync()
    {
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri("records", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task CheckKeysAsync(LatticeClient client)
    {
        string[] keys = ["/etc/motd", "page/https://shop.example/a", "upload/../settings"];
        foreach (string key in keys)
        {
            using var value = new StringContent(new string('x', 1 << 20));
            using HttpResponseMessage put = await _http.PutAsync(new Uri($"records/{Uri.EscapeDataString(key)}", UriKind.Relative), value);
            put.EnsureSuccessStatusCode();
        }

        Assert.Equal(keys, await client.ScanAsync(keysOnly: true).Select(found => found.KeyText).ToListAsync());
    }

    private async Task CheckWatchAsync(LatticeClient client)
    {
        using var deadline = new CancellationTokenSource(HttpNodes.Deadline);
        await using Stream stream = await _http.GetStreamAsync(new Uri("watch?key=job", UriKind.Relative));
        await using IAsyncEnumerator<SseItem<string>> events = SseParser.Create(stream).EnumerateAsync(deadline.Token).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        await client.PutAsync("job", "done");

        while (events.Current.EventType == "progress")
        {
            Assert.True(await events.MoveNextAsync());
        }

        Assert.Equal("done", (string?)JsonNode.Parse(events.Current.Data)!["value"]);
    }

    /// <summary>The callers send no key, and never repeat a request themselves.</summary>
    private async Task CheckIncrementsAsync(LatticeClient client)
    {
        using var stop = new CancellationTokenSource();
        ConcurrentBag<JsonNode> answers = [];
        int replays = 0;
        Task callers = Task.WhenAll(Enumerable.Range(0, 24).Select(_ => Task.Run(CallAsync)));

        await WaitForAnswersAsync();
        int leader = _nodes.Cluster.KillLeader();
        await WaitForAnswersAsync();
        _nodes.Cluster.Start(leader);
        _nodes.Cluster.WaitUntilHealthy();
        _nodes.Cluster.Run("admin", "split", "1").AssertSucceeded();
        await WaitForAnswersAsync();
        await stop.CancelAsync();
        await callers;

        string?[] sums = [.. answers.Where(answer => answer["code"] is null).Select(answer => (string?)answer["results"]![0]!["value"])];
        output.WriteLine($"{answers.Count} increments, {replays} replayed, {answers.Count - sums.Length} without their results");
        Assert.Equal($"{answers.Count}", (await client.GetAsync("paid"))!.Text);
        Assert.Distinct(sums);

        Task WaitForAnswersAsync()
        {
            int before = answers.Count;
            return Eventually.HoldsAsync(() => callers.IsCompleted || answers.Count > before + 200, HttpNodes.Deadline, "further answers");
        }

        async Task CallAsync()
        {
            while (!stop.IsCancellationRequested)
            {
                using var body = new StringContent(Increment);
                using HttpResponseMessage response = await _http.PostAsync(new Uri("transactions", UriKind.Relative), body);
                string text = await response.Content.ReadAsStringAsync();
                bool isAppliedWithoutAnswer =
                    response.StatusCode == HttpStatusCode.Gone && (string?)JsonNode.Parse(text)!["outcome"] == "applied";
                Assert.True(response.StatusCode == HttpStatusCode.OK || isAppliedWithoutAnswer, $"{response.StatusCode}: {text}");
                answers.Add(JsonNode.Parse(text)!);
                Interlocked.Add(ref replays, response.Headers.Contains("Idempotent-Replayed") ? 1 : 0);
            }
        }
    }
}
