using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>The data tab of the operator's page in a real browser.</summary>
[Full(Part.Monitoring)]
public sealed class DataPageTests
{
    private static readonly TimeSpan Timeout = BrowserPage.Patience;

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
        await page.ShowsAsync("keys", "other");
        await page.EvaluateAsync("document.getElementById('prefix').focus(), document.execCommand('insertText', false, 'users/')");
        await page.ShowsAsync("keys", "users/49");
        await page.FollowAsync("Next page");
        await page.WaitForAsync("document.querySelectorAll('#keys tbody tr').length === 10", Timeout);
        await page.FollowAsync("users/50");
        await page.ShowsAsync("record", "<b>text</b>");
        await client.PutAsync("users/50", """{"id":9007199254740993,"name":"Ada, L.","roles":["admin"]}""", TimeSpan.FromHours(1));
        await page.ShowsAsync("record", "\"id\": 9007199254740993");
        await page.FollowAsync("Hex");
        await page.ShowsAsync("record", "7b 22 69 64");
        await client.DeleteAsync("users/50");
        await page.ShowsAsync("record", "does not exist");

        await Task.WhenAll(Enumerable.Range(0, 51).Select(i => client.Etcd.PutAsync($"users/e{i:00}", "of etcd"u8.ToArray())));
        await page.FollowAsync("etcd keys");
        await page.ShowsAsync("keys", "users/e49");
        await page.FollowAsync("Next page");
        await page.ShowsAsync("keys", "users/e50");
        await page.FollowAsync("users/e50");
        await page.ShowsAsync("record", "6f 66 20 65");

        await Task.WhenAll(
            Enumerable.Range(0, 120).Select(i => client.PutAsync($"shop/state/cart/<i>{i % 2}/{i}", "{\"n\":1}\n1+0 0123456789abcdef"))
        );
        await client.PutAsync("shop/reminders/1", "");
        await page.GoToAsync($"{cluster.PageOf(1)}page/data.html");
        await page.ShowsAsync("spaces", "Grain states");
        await page.FollowAsync("Grain states");
        await page.ShowsAsync("keys", @"shop\tcart\t<i>0\nshop\tcart\t<i>1");
        await page.FollowAsync("<i>1");
        await page.ShowsAsync("keys", "shop/state/cart/<i>1/101");
        await page.FollowAsync("shop/state/cart/<i>1/101");
        await page.ShowsAsync("record", "\"n\": 1");

        await using var watch = client.WatchAsync(KeyRange.Key("other"), options: WatchOptions.ReportProgress).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        await page.FollowAsync("Status");
        await page.ShowsAsync("nodes", @"Watchers\n1");
        Assert.Matches(@"lattice_watchers\{[^}]*\} 1", await cluster.MetricsOfAsync(1));
        Assert.Contains("Watchers", cluster.Run("status", "--verbose").Output, StringComparison.Ordinal);
        Assert.Empty(page.Errors);
    }

    [Fact]
    public async Task On_a_phone_the_keys_can_be_paged_and_a_binary_key_is_found_by_its_name_and_its_record_comes_into_view()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster(nodes: 1, extra: "show_data = true", shards: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await Task.WhenAll(Enumerable.Range(0, 120).Select(i => client.PutAsync($"a/{i:000}", $"value {i}")));
        await client.PutAsync((byte[])[.. "b/grün"u8, 0xff, 0x0a, .. @"\x41"u8], "binary"u8.ToArray());
        BrowserPage page = await browser.OpenAsync(390, 844, isDark: false);
        await page.GoToAsync($"{cluster.PageOf(1)}page/data.html");
        await page.ShowsAsync("keys", "a/049");

        const string Places = "[...document.querySelectorAll('#keys p a')].map(a => `${a.innerText} ${a.offsetLeft} ${a.offsetTop}`)";
        string places = await page.EvaluateAsync(Places);
        (string Link, string Key)[] steps = [("Next page", "a/099"), ("Next page", "a/119"), ("Previous page", "a/050")];
        foreach ((string link, string key) in steps)
        {
            await page.FollowAsync(link);
            await page.ShowsAsync("keys", key);
            Assert.Equal((places, link), (await page.EvaluateAsync(Places), await page.EvaluateAsync("document.activeElement.innerText")));
        }

        await page.FollowAsync("a/050");
        await page.ShowsAsync("record", "value 50");
        await page.WaitForAsync("document.querySelector('#record pre').getBoundingClientRect().bottom <= innerHeight", Timeout);

        const string Name = @"b/grün\xff\x0a\x5cx41";
        await page.EvaluateAsync(
            $"document.getElementById('prefix').focus(), document.execCommand('insertText', false, String.raw`{Name}`)"
        );
        await page.WaitForAsync("document.querySelectorAll('#keys tbody tr').length === 1", Timeout);
        Assert.Equal(Name, await page.EvaluateAsync("document.querySelector('#keys tbody a').innerText"));
    }
}
