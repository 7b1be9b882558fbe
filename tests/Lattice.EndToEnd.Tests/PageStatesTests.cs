using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests;

/// <summary>What the operator's page says in a real browser after restarts, splits and failures.</summary>
[Full(Part.Monitoring)]
public sealed class PageStatesTests
{
    private static readonly TimeSpan Timeout = BrowserPage.Patience;

    [Fact]
    public async Task A_restarted_node_lists_no_election_from_before_its_start()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster();
        Start(cluster);
        cluster.Run("admin", "transfer-leadership", "1").AssertSucceeded();
        cluster[3].Kill();
        cluster.Start(3);
        cluster.WaitUntilHealthy();
        BrowserPage page = await OpenAsync(browser, cluster.PageOf(3));

        // A node reports the loss only of a peer that has answered it.
        const string Link = "document.querySelector('#links tbody tr:nth-child(3) td:nth-of-type(2)')?.innerText";
        await page.WaitForAsync($@"/^\d/.test({Link})", Timeout);
        cluster[2].Kill();
        await page.ShowsAsync("events", "Node 2 stopped answering");

        Assert.DoesNotContain("leader", await page.EvaluateAsync("document.getElementById('events').innerText"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hidden_page_gives_no_verdict_and_afterwards_says_when_its_node_last_answered()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster(nodes: 1);
        Start(cluster);
        BrowserPage page = await OpenAsync(browser, cluster.PageOf(1));
        await page.WaitForAsync("document.title.includes('Healthy')", Timeout);

        await SetHiddenAsync(true);
        Assert.Equal(cluster.Name, await page.EvaluateAsync("document.title"));
        cluster[1].Kill();
        await page.EvaluateAsync("(now => Date.now = () => now() + 3600_000)(Date.now)");
        await SetHiddenAsync(false);

        await page.ShowsAsync("notice", "has not answered since");
        string later = await page.EvaluateAsync("new Date(Date.now()).toLocaleTimeString().split(':', 2).join(':')");
        Assert.DoesNotContain(later, await page.EvaluateAsync("document.getElementById('notice').innerText"), StringComparison.Ordinal);
        Assert.EndsWith("Unknown", await page.EvaluateAsync("document.title"), StringComparison.Ordinal);

        Task SetHiddenAsync(bool isHidden) =>
            page.EvaluateAsync(
                $"Object.defineProperty(document, 'hidden', {{ value: {(isHidden ? "true" : "false")}, configurable: true }}), "
                    + "document.dispatchEvent(new Event('visibilitychange'))"
            );
    }

    [Fact]
    public async Task After_a_split_the_leaders_are_still_the_nodes_that_lead_a_data_group()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster(shards: 1);
        Start(cluster);
        BrowserPage page = await OpenAsync(browser, cluster.PageOf(1));

        cluster.Run("admin", "split", "1").AssertSucceeded();

        const string OfGroups =
            "[...new Set([1, 2].map(g => document.querySelector(`[data-group='${g}']`)?.dataset.leader))].sort().join()";
        const string OfNodes = "[...document.querySelectorAll('[data-role=Leader]')].map(card => card.dataset.node).join()";
        await page.WaitForAsync($"{OfGroups}.length === 3 && {OfGroups} === {OfNodes}", Timeout);
        Assert.Empty(page.Errors);
    }

    [Fact]
    public async Task With_TLS_and_a_token_the_page_and_its_data_tab_work()
    {
        await using Browser browser = await Browser.StartAsync();
        using var files = new SecurityFiles();
        using var cluster = new TestCluster(nodes: 1, extra: $"show_data = true\n{files.TokensAndTls}client_certificates = \"optional\"");
        files.CreateOperatorToken(cluster);
        Start(cluster).Run("put", "greeting", "hello").AssertSucceeded();
        BrowserPage page = await browser.OpenAsync(1280, 800, isDark: false);
        await page.LogInAsync(await File.ReadAllTextAsync(files.OperatorTokenFile));

        await page.GoToAsync($"https://{cluster.MetricsOf(1)}/");
        await page.ShowsAsync("health", "Healthy");
        await page.FollowAsync("Data");
        await page.ShowsAsync("keys", "greeting");

        Assert.Empty(page.Errors);
    }

    [Fact]
    public async Task The_halt_of_a_node_is_shown_as_an_open_incident()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster(extra: "[verification]\nallow_drills = true");
        Start(cluster);
        BrowserPage page = await OpenAsync(browser, cluster.PageOf(1));
        await using var store = await TestStore.ConnectAsync(cluster);
        await using var load = new WriteLoad(store, 2);
        load.Start();

        cluster.Run("admin", "drill", "3", "memory").AssertSucceeded();

        await page.ShowsAsync("verification", "Halted: node 3, group 1");
        await page.ShowsAsync("events", "Incident: ");
        await page.ShowsAsync("health", "Degraded");
        Assert.Empty(page.Errors);
    }

    [Fact]
    public async Task A_full_disk_is_shown_at_its_node_until_there_is_room()
    {
        await using Browser browser = await Browser.StartAsync();
        using var volume = new FullVolume();
        using var cluster = new TestCluster(nodes: 1);
        volume.Mount(cluster.DataOf(1), FailingCall.Write).ToList().ForEach(pair => cluster.Variables[pair.Key] = pair.Value);
        BrowserPage page = await OpenAsync(browser, Start(cluster).PageOf(1));

        volume.Fill();
        Assert.NotEqual(0, cluster.Run("put", "late", "value", "--timeout", "3").ExitCode);
        await page.ShowsAsync("nodes", "full: writes rejected");
        await page.WaitForAsync("!document.title.includes('Healthy')", Timeout);

        volume.Free();
        await page.ShowsAsync("health", "Healthy");
    }

    [Fact]
    public async Task A_standby_shows_its_source_and_its_health()
    {
        await using Browser browser = await Browser.StartAsync();
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.StartAll();
        StandbySites.WaitForStandby(sites.East, sites.West, DateTimeOffset.UtcNow);

        BrowserPage page = await OpenAsync(browser, sites.East.PageOf(1));

        await page.WaitForAsync("document.body?.innerText.includes('Standby Status: Healthy')", Timeout);
        Assert.Contains(sites.TargetOf("west"), await page.EvaluateAsync("document.body.innerText"), StringComparison.Ordinal);
    }

    private static TestCluster Start(TestCluster cluster)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        return cluster;
    }

    private static async Task<BrowserPage> OpenAsync(Browser browser, string address)
    {
        BrowserPage page = await browser.OpenAsync(1280, 800, isDark: false);
        await page.GoToAsync(address);
        return page;
    }
}
