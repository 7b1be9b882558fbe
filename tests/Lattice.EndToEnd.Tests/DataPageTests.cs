using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>The data tab of the operator's page in a real browser.</summary>
[Full(Part.Monitoring)]
public sealed class DataPageTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_page_lists_keys_after_a_split_follows_a_record_and_counts_watchers()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster(nodes: 1, extra: "show_data = true", shards: 1);
        await File.AppendAllTextAsync(cluster.ConfigurationOf(1), $"\n[etcd]\naddress = \"127.0.0.1:{Ports.Free()}\"\n");
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using LatticeClient client = await LatticeClient.ConnectAsync(
            new() { ClusterName = cluster.Name, Gateways = { cluster.GatewayOf(1) } }
        );
        await Task.WhenAll(Enumerable.Range(0, 60).Select(i => client.PutAsync($"users/{i:00}", "<b>text</b>")));
        await client.PutAsync("other", "1");
        cluster.Run("admin", "split", "1").AssertSucceeded();
        BrowserPage page = await browser.OpenAsync(1280, 800, isDark: false);

        await page.GoToAsync($"{cluster.PageOf(1)}page/data.html");
        await ShowsAsync("keys", "other");
        await page.EvaluateAsync("document.getElementById('prefix').focus(), document.execCommand('insertText', false, 'users/')");
        await ShowsAsync("keys", "users/49");
        await ClickAsync("Next page");
        await page.WaitForAsync("document.querySelectorAll('#keys tbody tr').length === 10", Timeout);
        await ClickAsync("users/50");
        await ShowsAsync("record", "<b>text</b>");
        await client.PutAsync("users/50", """{"id":9007199254740993,"name":"Ada, L.","roles":["admin"]}""", TimeSpan.FromHours(1));
        await ShowsAsync("record", "\"id\": 9007199254740993");
        await ClickAsync("Hex");
        await ShowsAsync("record", "7b 22 69 64");
        await client.DeleteAsync("users/50");
        await ShowsAsync("record", "does not exist");

        await Task.WhenAll(Enumerable.Range(0, 51).Select(i => client.Etcd.PutAsync($"users/e{i:00}", "of etcd"u8.ToArray())));
        await ClickAsync("etcd keys");
        await ShowsAsync("keys", "users/e49");
        await ClickAsync("Next page");
        await ShowsAsync("keys", "users/e50");
        await ClickAsync("users/e50");
        await ShowsAsync("record", "6f 66 20 65");

        await Task.WhenAll(
            Enumerable.Range(0, 120).Select(i => client.PutAsync($"shop/state/cart/<i>{i % 2}/{i}", "{\"n\":1}\n1+0 0123456789abcdef"))
        );
        await client.PutAsync("shop/reminders/1", "");
        await page.GoToAsync($"{cluster.PageOf(1)}page/data.html");
        await ShowsAsync("spaces", "Grain states");
        await ClickAsync("Grain states");
        await ShowsAsync("keys", @"shop\tcart\t<i>0\nshop\tcart\t<i>1");
        await ClickAsync("<i>1");
        await ShowsAsync("keys", "shop/state/cart/<i>1/101");
        await ClickAsync("shop/state/cart/<i>1/101");
        await ShowsAsync("record", "\"n\": 1");

        await using var watch = client.WatchAsync(KeyRange.Key("other"), options: WatchOptions.ReportProgress).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        await ClickAsync("Status");
        await ShowsAsync("nodes", @"Watchers\n1");
        Assert.Matches(@"lattice_watchers\{[^}]*\} 1", await cluster.MetricsOfAsync(1));
        Assert.Contains("Watchers", cluster.Run("status", "--verbose").Output, StringComparison.Ordinal);
        Assert.Empty(page.Errors);

        Task ShowsAsync(string id, string text) =>
            page.WaitForAsync($"!!document.getElementById('{id}')?.innerText.includes('{text}')", Timeout);

        Task ClickAsync(string text) => page.EvaluateAsync($"[...document.links].find(a => a.innerText === '{text}').click(), true");
    }
}
