using System.Buffers;
using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Requests;

namespace Lattice.EndToEnd.Tests;

/// <summary>
/// <c>lattice applications</c>, page, metrics and <c>restore prefix</c>, on records in the format that Orleans applications store.
/// </summary>
[Full(Part.Monitoring)]
public sealed class ApplicationsCommandTests
{
    private const string Silo = "shop/silos/blue/10.0.0.1:11111@5/states-0";
    private const string StreamsOfSilo = "shop/silos/blue/10.0.0.1:11111@5/streams-events";
    private const string Announcement = """{"format":1,"application":"Shop","warnings":["Cart has no Tip."]}""";
    private const string Layout = """
        {"format":1,"version":3,"states":[{"storage":"Default","name":"items","grain":"cart"}],
         "indexes":[{"id":"unique-indexes/Default/Cart/code/","names":["Default/Cart/code/","Default/Basket/coupon/"],
           "kinds":["items/cart"],"phase":"Proposed","obstacle":"A silo lacks it."}],
         "streams":{"events":{"plan":{"queues":2},"subscribers":[{"class":"mail","pattern":"namespace:news"}],"strays":[]}}}
        """;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_operator_sees_and_handles_dead_letters_and_absent_subscribers()
    {
        using var cluster = new TestCluster(nodes: 1, shards: 2);
        await using LatticeClient client = await StartAsync(cluster);
        await StoreProvidersRecordsAsync(client);

        Assert.Equal(
            """
            application | shop
            warning | Cart has no Tip.
            silo | 10.0.0.1:11111@5 | blue | Shop
            state | items | cart | Default | 1 records
            large state | items | cart/ann | 2 bytes
            unique index | coupon | Basket | Default | proposed | A silo lacks it.
            streams | events | 2 queues | stable
            subscriber | events | mail | behind
            queue | events/1 | 3 events | 1 dead letters | oldest event 2026-01-01 00:00:00Z
            dead letter | shop/streams/{events/1}/dead/0000000000000000001 | 2026-01-02 00:00:00Z | news/1 | mail/1 | <b>No paper</b>
            reminders | daily | cart | 1

            """,
            Run("show").Replace("\t", " | ", StringComparison.Ordinal)
        );
        Assert.Equal("redelivered 1 dead letter\n", Run("redeliver", "shop", "events"));
        Assert.Equal("first", (await client.GetAsync("shop/streams/{events/1}/events/8"))?.Text);
        Assert.Null(await client.GetAsync("shop/streams/{events/1}/errors/0000000000000000001"));
        await client.PutAsync("shop/streams/{events/1}/dead/0000000000000000002", "second");
        string[][] refused =
        [
            ["show", "none"],
            ["redeliver", "shop", "none"],
            ["forget-subscriber", "shop", "events", "none", "--yes"],
        ];
        Assert.All(refused, arguments => Assert.Equal(1, cluster.Run(["applications", .. arguments]).ExitCode));
        Assert.Equal(1, cluster.RunWithInput("no\n"u8.ToArray(), "applications", "discard", "shop", "events").ExitCode);
        Assert.Equal("{\"deadLetters\":1}\n", Run("discard", "shop", "events", "--yes", "--json"));
        Run("forget-subscriber", "shop", "events", "mail", "--yes");
        JsonElement streams = JsonElement.Parse(Run("show", "shop", "--json")).GetProperty("streams")[0];
        Assert.Equal(0, streams.GetProperty("subscribers").GetArrayLength());
        Assert.Equal(
            """[{"number":1,"length":4,"deadLetters":0,"behind":["mail"],"oldestEvent":"2026-01-01T00:00:00+00:00"}]""",
            streams.GetProperty("queues").GetRawText()
        );

        await client.DeleteAsync(StreamsOfSilo);
        Assert.Contains("no running silo has that provider", Run("show"), StringComparison.Ordinal);

        string Run(params string[] arguments)
        {
            ProcessResult result = cluster.Run(["applications", .. arguments]);
            result.AssertSucceeded();
            return result.Output;
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_page_and_the_metrics_show_the_application_and_errors_only_where_data_is_shown(bool showsData)
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster(nodes: 1, extra: showsData ? "show_data = true" : "", shards: 2);
        await using LatticeClient client = await StartAsync(cluster);
        await StoreProvidersRecordsAsync(client);
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => client.PutAsync(i % 2 == 0 ? $"flat{i}" : $"other/{i}", "")));
        BrowserPage page = await browser.OpenAsync(1280, 800, isDark: false);

        await page.GoToAsync($"{cluster.PageOf(1)}page/applications.html");

        const string Text = "document.getElementById('applications')?.innerText";
        await page.WaitForAsync($@"/coupon\tBasket\tDefault\tyes\tproposed/.test({Text}) && /cart\tDefault\t1/.test({Text})", Timeout);
        await page.WaitForAsync($"{Text}.includes('<b>No paper</b>') === {(showsData ? "true" : "false")}", Timeout);
        await page.WaitForAsync($"{Text}.includes('{(showsData ? "Cart has no Tip." : "A silo has logged a warning")}')", Timeout);
        Assert.Empty(page.Errors);
        string metrics = await Eventually.HoldsAsync(
            () => cluster.MetricsOfAsync(1),
            text => text.Contains("lattice_orleans_reminders", StringComparison.Ordinal),
            Timeout,
            "the application is counted"
        );
        string[] expected =
        [
            "silos 1",
            "warnings 1",
            "states 1",
            "reminders 1",
            "index_complete 0",
            "waiting_events 3",
            "dead_letters 1",
            @"oldest_event_age_seconds \d{8}",
        ];
        Assert.All(expected.Select(line => line.Split(' ')), metric =>
            Assert.Matches($@"lattice_orleans_{metric[0]}\{{.*service_id=""shop"".*\}} {metric[1]}\b", metrics)
        );
    }

    [Fact]
    public async Task Without_a_majority_the_page_says_how_old_its_figures_are()
    {
        await using Browser browser = await Browser.StartAsync();
        using var cluster = new TestCluster();
        await using LatticeClient client = await StartAsync(cluster);
        BrowserPage page = await browser.OpenAsync(1280, 800, isDark: false);
        await page.GoToAsync($"{cluster.PageOf(1)}page/applications.html");
        await page.ShowsAsync("applications", "10.0.0.1:11111");

        cluster[2].Kill();
        cluster[3].Kill();

        await page.WaitForAsync(@"/figures were read \d\d s ago/.test(document.getElementById('notice').innerText)", Timeout);
        Assert.Contains("10.0.0.1:11111", await page.EvaluateAsync("document.body.innerText"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_is_refused_while_a_silo_renews_its_announcement()
    {
        using var cluster = new TestCluster(nodes: 1, shards: 2);
        using var folder = new TestFolder();
        await using LatticeClient client = await StartAsync(cluster);
        await StoreStateAsync(client, "old");
        cluster.Run("backup", "--cluster", folder.File("backup.tar.gz")).AssertSucceeded();
        await StoreStateAsync(client, "new");

        Task<ProcessResult> refused = Task.Run(() => Restore());
        await Eventually.HoldsAsync(RenewAsync, hasEnded => hasEnded, TimeSpan.FromMinutes(1), "the command ends");

        Assert.Equal((1, "new"), ((await refused).ExitCode, await ReadStateAsync()));
        Assert.Contains("has running silos: 10.0.0.1:11111@5", (await refused).Errors, StringComparison.Ordinal);
        Assert.Equal((0, "old"), (Restore("--force").ExitCode, await ReadStateAsync()));

        // The silo is killed.
        await StoreStateAsync(client, "new");
        await client.PutAsync(Silo, Announcement, TimeSpan.FromSeconds(5));
        Assert.Equal((0, "old"), (Restore().ExitCode, await ReadStateAsync()));
        Assert.Null(await client.GetAsync(Silo));

        ProcessResult Restore(params string[] options) =>
            cluster.Run(["restore", "prefix", "shop/", folder.File("backup.tar.gz"), "--yes", .. options]);

        async Task<string?> ReadStateAsync() => (await client.GetAsync("shop/state/items/cart/ann"))?.Text;

        async Task<bool> RenewAsync()
        {
            await client.PutAsync(Silo, Announcement);
            return refused.IsCompleted;
        }
    }

    /// <summary>The state has an index, so only a command can write it, as the provider does.</summary>
    private static Task<CommandResult> StoreStateAsync(LatticeClient client, string state) =>
        client.ExecuteAsync(
            new Command([], [Operation.Put("shop/state/items/cart/ann"u8.ToArray(), Encoding.UTF8.GetBytes(state))]) { KeepsIndexes = true }
        );

    private static async Task StoreProvidersRecordsAsync(LatticeClient client)
    {
        await client.PutAsync(StreamsOfSilo, """{"format":1,"application":"Shop"}""");
        var kept = new ArrayBufferWriter<byte>();
        kept.Write("event"u8);
        EventTime.Append(kept, new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
        await client.PutAsync("shop/streams/{events/1}/events/3"u8.ToArray(), kept.WrittenMemory);
        await client.PutAsync("shop/streams/{events/1}/last", "7");
        await client.PutAsync("shop/streams/{events/1}/delivered", "4");
        await client.PutAsync("shop/streams/{events/1}/behind/mail", "2");
        await client.PutAsync("shop/streams/{events/1}/dead/0000000000000000001", "first");
        await client.PutAsync(
            "shop/streams/{events/1}/errors/0000000000000000001",
            """{"at":"2026-01-02T00:00:00Z","stream":"news/1","subscriber":"mail/1","error":"<b>No paper</b>"}"""
        );
        await StoreStateAsync(client, "{}");
        await client.PutAsync("shop/reminders/0000abcd/daily/cart/ann", "{}");
    }

    private static async Task<LatticeClient> StartAsync(TestCluster cluster)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        await client.PutAsync("shop/layout", Layout);
        await client.PutAsync(Silo, Announcement);
        return client;
    }
}
