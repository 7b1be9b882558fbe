using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Mirrors;
using Lattice.Grains.Requests;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>The sample shop, as a process that is killed.</summary>
[Full(Part.Applications)]
public sealed class ShopTests : IClassFixture<PrivatePostgreSql>, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly TestCluster _cluster = new(nodes: 1);
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://127.0.0.1:{Ports.Free()}/") };
    private readonly int _siloPort = Ports.Free();
    private readonly TestMirror _mirror;
    private LongProcess _shop;

    public ShopTests(PrivatePostgreSql server)
    {
        _mirror = new TestMirror(server, _cluster, "shop");
        _cluster.StartAll();
        _cluster.WaitUntilHealthy();
        _shop = StartShop();
    }

    public void Dispose()
    {
        _shop.Dispose();
        _mirror.Dispose();
        _http.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task Items_that_are_added_after_a_crash_between_order_and_clear_are_ordered_once()
    {
        await using LatticeClient lattice = await _cluster.ConnectToOnlyAsync(1, Timeout);
        await PostAsync("ada?item=tea");
        ScannedRecord cart = Assert.Single(await lattice.ScanPrefixAsync("shop/state/cart/").ToListAsync());
        await PostAsync("ada/order?coupon=WELCOME");
        _shop.Kill();

        // The clear has not happened.
        await lattice.PutAsync(cart.Key, cart.Record.Value);
        Restart();
        await PostAsync("ada?item=bread");
        await PostAsync("ada?item=honey");
        await PostAsync("ada/order?coupon=welcome");

        JsonNode ada = JsonNode.Parse(await _http.GetStringAsync(new Uri("customers/ada", UriKind.Relative)))!;
        Assert.Equal(["""["bread","honey"]""", """["tea"]"""], ada["orders"]!.AsArray().Select(order => order!["items"]!.ToJsonString()));
        Assert.Empty(ada["cart"]!.AsArray());
    }

    [Fact]
    public async Task The_page_refuses_a_used_coupon_in_any_spelling_and_says_so_while_the_shop_is_down()
    {
        await PostAsync("bob?item=tea");
        await PostAsync("bob/order?coupon=WELCOME");
        await using Browser browser = await Browser.StartAsync();
        BrowserPage page = await browser.OpenAsync(width: 800, height: 700, isDark: false);
        await page.GoToAsync($"{_http.BaseAddress}");
        await ShowsAsync("cart", "Empty.");
        await page.EvaluateAsync("document.querySelector('[data-item=honey]').click()");
        await ShowsAsync("cart", "honey");

        await page.EvaluateAsync("document.getElementById('coupon').value = ' welcome '");
        await page.EvaluateAsync("document.getElementById('order').click()");
        await ShowsAsync("notice", "This coupon was used already.");

        _shop.Kill();
        await ShowsAsync("outage", "The shop does not answer.");
        await page.EvaluateAsync("document.getElementById('order').click()");
        await ShowsAsync("notice", "not confirmed");
        Restart();
        await page.WaitForAsync("document.getElementById('outage').innerText === ''", Timeout);

        Task ShowsAsync(string part, string text) =>
            page.WaitForAsync($"document.getElementById('{part}')?.innerText.includes('{text}') === true", Timeout);
    }

    [Fact]
    public async Task The_button_erases_a_customer_from_the_cluster_and_from_the_report()
    {
        _mirror.Start();
        await Task.WhenAll(OrderAsync("ada"), OrderAsync("bob"));
        await using Browser browser = await Browser.StartAsync();
        BrowserPage page = await browser.OpenAsync(width: 800, height: 700, isDark: false);
        await page.GoToAsync($"{_http.BaseAddress}");
        await page.WaitForAsync(
            "document.body?.innerText.includes('tea: 2 for 2') && document.body.innerText.includes('1 points')",
            Timeout
        );

        await page.EvaluateAsync("window.confirm = () => true, document.getElementById('erase').click()");

        await page.WaitForAsync(
            "document.body.innerText.includes('tea: 1 for 1') && document.body.innerText.includes('0 points')",
            Timeout
        );
        Assert.DoesNotMatch(@"(?<![0-9a-f])ada(?![0-9a-f])", _cluster.Run("scan", "shop/").Output);

        async Task OrderAsync(string customer)
        {
            await PostAsync($"{customer}?item=tea");
            await PostAsync($"{customer}/order");
        }
    }

    private async Task PostAsync(string call)
    {
        using HttpResponseMessage answer = await _http.PostAsync(new Uri($"carts/{call}", UriKind.Relative), null);
        Assert.True(answer.StatusCode == HttpStatusCode.OK, $"{call}: {answer.StatusCode}\n{_shop.Output}");
    }

    private void Restart()
    {
        _shop.Dispose();
        _shop = StartShop();
    }

    private LongProcess StartShop()
    {
        string project = Path.Combine(Repository.Root, "samples", "Shop");
        string build = Path.GetRelativePath(Path.Combine(Repository.Root, "tests", "Lattice.EndToEnd.Tests"), AppContext.BaseDirectory);
        string[] arguments =
        [
            $"--urls={_http.BaseAddress}",
            $"--ConnectionStrings:lattice={_cluster.GatewayOf(1)}",
            $"--ConnectionStrings:reports={_mirror.Database}",
            $"--Orleans:Endpoints:SiloPort={_siloPort}",
        ];
        var shop = new LongProcess(new ProcessStartInfo(Path.Combine(project, build, "Shop"), arguments) { WorkingDirectory = project });
        Eventually.Holds(() => shop.Output, text => text.Contains("Application started", StringComparison.Ordinal), Timeout);
        return shop;
    }
}
