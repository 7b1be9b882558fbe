using System.Net;
using System.Text;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Http;

/// <summary>Runs the examples of <c>docs/http.md</c> with the real programs.</summary>
[Full(Part.Http)]
public sealed class HttpTests : IDisposable
{
    private readonly HttpNodes _nodes = new();

    [Fact]
    public async Task The_examples_share_their_records_with_a_client_that_writes_and_watches()
    {
        await using LatticeClient client = await _nodes.ConnectAsync();
        await Task.WhenAll(client.PutAsync("order/1", "paid"), client.PutAsync("order/2", "sent"), client.PutAsync("stock/apples", "41"));
        await client.PutAsync((byte[])[.. "order/8"u8, 0xFF], (byte[])[0xFF]);
        await client.IncrementAsync("balance/ann", 100);
        WatchToken before = await client.GetWatchTokenAsync(KeyRange.All);

        Assert.Contains("\r\n\r\nopen", _nodes.RunShell(_nodes.Example("## Records")), StringComparison.Ordinal);
        _nodes.Run("node", "--input-type=module", "-e", _nodes.Example("## Records", block: 1));
        _nodes.RunShell(_nodes.Example("## Keys"));
        Assert.Equal(
            "order/1 paid\norder/2 sent\norder/7 open\nb3JkZXIvOP8= /w==\n",
            _nodes.Run("python3", "-c", _nodes.Example("## Lists"))
        );
        Assert.StartsWith("""{"succeeded":true""", _nodes.RunShell(_nodes.Example("## Transactions")), StringComparison.Ordinal);
        Assert.StartsWith("""{"succeeded":false""", _nodes.RunShell(_nodes.Example("## Transactions")), StringComparison.Ordinal);
        _nodes.RunShell(_nodes.Example("## Leases"));
        Assert.Equal(_nodes.RunShell(_nodes.Example("## Retry safely")), _nodes.RunShell(_nodes.Example("## Retry safely", firstNode: 2)));

        string[] expected =
        [
            "Put order/7 open",
            "Put session/a ann",
            "Delete session/a ",
            "Put stock/apples 42",
            "Put files/../a b\u00ff one",
            "Put .. two",
            "Put payment/81 done",
            "Put balance/ann 70",
            "Put workers/7 10.0.0.7",
            "Delete workers/7 ",
            "Put balance/ann 65",
        ];
        using var deadline = new CancellationTokenSource(HttpNodes.Deadline);
        List<Change> changes = await client.WatchAsync(KeyRange.All, before).Take(expected.Length).ToListAsync(deadline.Token);
        Assert.Equivalent(
            expected,
            changes.Select(c => $"{c.Kind} {Encoding.Latin1.GetString(c.Key.Span)} {c.Record?.Text}"),
            strict: true
        );
    }

    [Fact]
    public async Task A_client_that_is_generated_from_the_document_compiles_and_works()
    {
        string program = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "tests/Lattice.EndToEnd.Tests/Http/generated-client.mts")
        );
        await File.WriteAllTextAsync(
            Path.Combine(_nodes.Cluster.Root, "client.mts"),
            program.Replace("BASE_URL", _nodes.UrlOf(2), StringComparison.Ordinal)
        );

        _nodes.RunShell(_nodes.Example("## Generate a client"));
        _nodes.RunShell("npx tsc --strict --skipLibCheck --module nodenext --target es2022 client.mts && node client.mjs");

        await using LatticeClient client = await _nodes.ConnectAsync();
        Assert.Equal("done", (await client.GetAsync("typed/result"))?.Text);
    }

    [Fact]
    public async Task The_watcher_of_the_page_gets_every_change_once_and_in_order_over_a_killed_node_and_a_split()
    {
        const int Keys = 8;
        await using LatticeClient client = await _nodes.ConnectAsync();
        int leader = _nodes.Cluster.LeaderOf();
        using var watcher = new LongProcess(_nodes.Start("python3", "-c", _nodes.Example("## Watches", block: 1, firstNode: leader)));
        WaitFor("watching");
        using var stop = new CancellationTokenSource();
        Task<int[]> writes = Task.WhenAll(Enumerable.Range(0, Keys).Select(key => Task.Run(() => CountAsync($"order/{key}"))));
        WaitFor("put order/0 5\n");

        Assert.Equal(leader, _nodes.Cluster.KillLeader());
        _nodes.Cluster.Start(leader);
        _nodes.Cluster.WaitUntilHealthy();
        _nodes.Cluster.Run("admin", "split", "1").AssertSucceeded();
        await stop.CancelAsync();

        foreach ((int key, int count) in (await writes).Index())
        {
            await client.PutAsync($"order/{key}", $"{count + 1}");
            string[] lines = WaitFor($"put order/{key} {count + 1}\n").Split('\n');
            Assert.Equal(
                Enumerable.Range(1, count + 1).Select(number => $"put order/{key} {number}"),
                lines.Where(line => line.StartsWith($"put order/{key} ", StringComparison.Ordinal))
            );
        }

        string WaitFor(string text) =>
            Eventually.Holds(() => watcher.Output, output => output.Contains(text, StringComparison.Ordinal), HttpNodes.Deadline);

        async Task<int> CountAsync(string key)
        {
            int count = 0;
            while (!stop.IsCancellationRequested)
            {
                await client.PutAsync(key, $"{++count}");
            }

            return count;
        }
    }

    [Fact]
    public async Task Concurrent_counters_with_If_Match_lose_no_update_over_a_killed_leader()
    {
        const int Callers = 6;
        using var http = new HttpClient { Timeout = HttpNodes.Deadline };
        using var stop = new CancellationTokenSource();
        int[] confirmed = new int[Callers];
        int lostConnections = 0;
        await using LatticeClient client = await _nodes.ConnectAsync();
        await client.PutAsync("counters", string.Join(' ', confirmed));
        Task callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CountAsync(caller))));

        await WaitForUpdatesAsync();
        _nodes.Cluster.KillLeader();
        await WaitForUpdatesAsync();
        await stop.CancelAsync();
        await callers;

        Assert.True(lostConnections > 0);
        Assert.Equal(string.Join(' ', confirmed), (await client.GetAsync("counters"))!.Text);

        Task WaitForUpdatesAsync()
        {
            int before = confirmed.Sum();
            return Eventually.HoldsAsync(
                () => callers.IsCompleted || confirmed.Sum() > before + 100,
                HttpNodes.Deadline,
                "further updates"
            );
        }

        // The record has a count for each caller, by which it recognizes its own write after an unknown outcome.
        async Task CountAsync(int caller)
        {
            for (int node = (caller % 3) + 1, wanted = 1; !stop.IsCancellationRequested || wanted > confirmed[caller]; )
            {
                try
                {
                    if (await TryWriteAsync(new Uri($"{_nodes.UrlOf(node)}/v1/records/counters"), caller, wanted))
                    {
                        confirmed[caller] = wanted;
                        wanted += stop.IsCancellationRequested ? 0 : 1;
                    }
                }
                catch (HttpRequestException e) when (e.StatusCode is null or >= HttpStatusCode.ServiceUnavailable)
                {
                    Interlocked.Increment(ref lostConnections);
                    node = (node % 3) + 1;
                }
            }
        }

        async Task<bool> TryWriteAsync(Uri url, int caller, int wanted)
        {
            using HttpResponseMessage read = (await http.GetAsync(url)).EnsureSuccessStatusCode();
            int[] counts = [.. (await read.Content.ReadAsStringAsync()).Split(' ').Select(int.Parse)];
            Assert.InRange(counts[caller], wanted - 1, wanted);
            if (counts[caller]++ == wanted)
            {
                return true;
            }

            using var request = new HttpRequestMessage(HttpMethod.Put, url) { Content = new StringContent(string.Join(' ', counts)) };
            request.Headers.IfMatch.Add(read.Headers.ETag!);
            using HttpResponseMessage written = await http.SendAsync(request);
            return written.StatusCode != HttpStatusCode.PreconditionFailed && written.EnsureSuccessStatusCode().IsSuccessStatusCode;
        }
    }

    public void Dispose() => _nodes.Dispose();
}
