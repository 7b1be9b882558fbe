using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.EndToEnd.Tests.Applications;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Requests;
using Lattice.TestApplication;

namespace Lattice.EndToEnd.Tests.Mirrors;

/// <summary>The data of an Orleans application, in a mirror and in the commands of <c>lattice grains</c>.</summary>
[Full(Part.Mirror)]
public sealed class ApplicationMirrorTests(PrivatePostgreSql server) : IClassFixture<PrivatePostgreSql>
{
    private const string Journal = "shop/journals/{events/points/a}b}/";

    [Fact]
    public async Task A_report_never_sees_half_a_transaction_of_grains()
    {
        const int Accounts = 8;
        using var cluster = new TestCluster(nodes: 1, shards: 1);
        await using ApplicationProcesses application = await StartAsync(cluster);
        using var mirror = new TestMirror(server, cluster, "shop");
        mirror.Start();
        await using (var moves = new Repeated(MoveAsync, loops: 3))
        await using (var reader = new Repeated(ReadAsync))
        {
            await reader.WaitForMoreAsync(100);
            await moves.WaitForMoreAsync(100);
            mirror.Verify().AssertSucceeded();
        }

        mirror.WaitUntilComplete("shop");
        (long sent, long received) = await application.Client.GetGrain<IAccountGrain>(1).UnitsAsync();
        Assert.Equal(
            $$"""account|{"Sent": {{sent}}, "Received": {{received}}}""",
            mirror.Query("select grain_type, state from shop.account where grain_key = '1'")
        );
        Assert.Contains("\"Sent\":", cluster.Succeed("grains", "show", "shop", "account/1"), StringComparison.Ordinal);
        Assert.Contains(
            $"transactional state\taccount\taccount\t-\t{Accounts} records",
            cluster.Succeed("applications", "show"),
            StringComparison.Ordinal
        );

        async Task<bool> MoveAsync()
        {
            // The order of the accounts avoids deadlocks.
            int from = Random.Shared.Next(Accounts - 1);
            IAccountGrain account = application.Client.GetGrain<IAccountGrain>(from);
            return await Record.ExceptionAsync(() => account.MoveAsync(Random.Shared.Next(from + 1, Accounts))) is null;
        }

        async Task<bool> ReadAsync()
        {
            await Task.Delay(TimeSpan.FromMilliseconds(20));
            string? difference = mirror.TryQuery("select sum((state->'Sent')::int - (state->'Received')::int) from shop.account");
            Assert.Contains(difference, (string?[])[null, "", "0"]);
            return difference == "0";
        }
    }

    [Fact]
    public async Task An_edit_keeps_the_unique_index_and_reaches_the_active_grain_the_mirror_and_the_history()
    {
        using var folder = new TestFolder();
        string archive = ArchiveCommands.Settings(
            Directory.CreateDirectory(folder.File("archive")).FullName,
            ArchiveCommands.WriteKey(folder.File("key"))
        );
        int http = Ports.Free();
        using var cluster = new TestCluster(nodes: 1, shards: 1, extra: $"{archive}\n[http]\naddress = \"127.0.0.1:{http}\"");
        await using ApplicationProcesses application = await StartAsync(cluster);
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        using var mirror = new TestMirror(server, cluster, "shop");
        mirror.Start();
        IClaimGrain ada = application.Client.GetGrain<IClaimGrain>(1);
        Assert.True(await ada.TakeAsync("adda", number: 1, stream: 1));
        Assert.True(await application.Client.GetGrain<IClaimGrain>(2).TakeAsync("bob", number: 2, stream: 1));
        JsonElement shown = JsonElement.Parse(cluster.Succeed("grains", "show", "shop", "claim/1", "--json"));
        string state = shown.GetProperty("value").GetString()!;

        Assert.Contains("'lattice grains edit'", cluster.Run("put", "shop/state/claim/claim/1", state).Errors, StringComparison.Ordinal);
        using var web = new HttpClient();
        using var body = new StringContent(state);
        using HttpResponseMessage put = await web.PutAsync(new Uri($"http://127.0.0.1:{http}/v1/records/shop/state/claim/claim/1"), body);
        Assert.Contains("indexed-state", await put.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        var direct = new Command([], [Operation.Put("claim/claim/3"u8.ToArray(), "{}"u8.ToArray())]);
        LatticeRequestException refused = await Assert.ThrowsAsync<LatticeRequestException>(() =>
            client.WithPrefix("shop/state/").ExecuteAsync(direct)
        );
        Assert.Equal(RefusalReason.IndexedState, refused.Reason);
        Assert.Contains("unique index 'code'", Edit("\"adda\"", "\"bob\"").Errors, StringComparison.Ordinal);
        Edit("\"adda\"", "\"ada\"").AssertSucceeded();
        Assert.Contains("has changed since", Edit("\"adda\"", "\"eve\"").Errors, StringComparison.Ordinal);

        Assert.Equal("claim/1\n", cluster.Succeed("grains", "find", "shop", "code", "ada"));
        Assert.Equal(1, cluster.Run("grains", "find", "shop", "Claim.code", "adda").ExitCode);
        Assert.Contains("whole number", cluster.Run("grains", "find", "shop", "count", "one").Errors, StringComparison.Ordinal);
        Assert.StartsWith("2 states, 0 missing", cluster.Succeed("grains", "check-index", "shop", "code"), StringComparison.Ordinal);
        Assert.False(await application.Client.GetGrain<IClaimGrain>(3).TakeAsync("ada", number: 3, stream: 1));

        // With its former revision, the grain's write would fail.
        Assert.True(await ada.TakeAsync("ada", number: 4, stream: 1));
        mirror.WaitUntilComplete("shop");
        Assert.Equal("""{"Code": "ada", "Numbers": [1, 4]}""", mirror.Query("select state from shop.claim where grain_key = '1'"));
        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Matches("^.*\"adda\".*\n.*\"ada\".*\n.*\"ada\".*\n$", cluster.Succeed("grains", "history", "shop", "claim/1"));

        ProcessResult Edit(string from, string to) =>
            cluster.RunWithInput(
                [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(state.Replace(from, to, StringComparison.Ordinal) + "\r\n")],
                ["grains", "edit", "shop", "claim/1", "-", "--revision", $"{shown.GetProperty("revision")}"]
            );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Large_states_odd_names_and_restored_journals_have_their_rows(bool isCopied)
    {
        using var cluster = new TestCluster(nodes: 1, shards: 2);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        using var mirror = new TestMirror(server, cluster, "shop");
        if (!isCopied)
        {
            mirror.Start();
            mirror.WaitUntilComplete("shop");
        }

        await WriteAsync("shop/state/Cart/cart/split", $"\"{Random.Shared.GetHexString(2_500_000)}\"");
        await WriteAsync("shop/state/Cart/cart/packed", $"\"{new string('x', 5000)}\"", compresses: true);
        await WriteAsync("shop/state/Cart/cart/cleared", "1");
        await client.PutAsync("shop/state/Cart/cart/cleared", StateValue.Cleared());
        await WriteAsync("shop/state/cart/cart/1", "1");
        await WriteAsync("shop/state/events\"; drop schema shop/user/1", "2");
        await WriteAsync("shop/state/events/user/1", "3");

        // A restore has taken the head back from version 4 to 1. Then the grain has appended twice.
        await WriteAsync($"{Journal}000001/events/0000000001", "[1]");
        await WriteAsync($"{Journal}000001/events/0000000004", "[-2,-3,-4]");
        await WriteAsync($"{Journal}000001/events/0000000003", "[2,3]");
        await WriteAsync($"{Journal}000001/events/0000000005", "[4,5]");
        await WriteAsync($"{Journal}000001/events/0000000006", "[-6]");
        await WriteAsync($"{Journal}000000/events/0000000001", "[-1]");
        await client.PutAsync($"{Journal}head", "1 5");
        mirror.Start();
        mirror.WaitUntilComplete("shop");

        Assert.Equal("packed|5000\nsplit|2500000", mirror.Query("select grain_key, length(state #>> '{}') from shop.cart order by 1"));
        Assert.Equal(
            "1|2|3",
            mirror.Query("select a.state, b.state, c.state from shop.cart_2 a, shop.events_drop_schema_shop b, shop.events_2 c")
        );
        Assert.Equal(
            "a}b|1 2 3 4 5",
            mirror.Query("select grain_key, string_agg(event::text, ' ' order by version) from shop.events group by 1")
        );
        Assert.Equal("1\t-\t1\n2\t-\t2\n3\t-\t3\n4\t-\t4\n5\t-\t5\n", cluster.Succeed("grains", "show", "shop", "points/a}b"));
        Assert.Equal("points/a}b\tevents\n", cluster.Succeed("grains", "list", "shop", "points"));
        mirror.Query("drop view shop.events");
        mirror.Verify().AssertSucceeded();
        Assert.Equal("5", mirror.Query("select count(*) from shop.events"));

        mirror.Query("alter table shop.cart_2 add check (grain_key <> 'refused')");
        await WriteAsync("shop/state/cart/cart/refused", "1");
        Eventually.Holds(() => mirror.Log, log => log.Contains("refuses a row of", StringComparison.Ordinal), TestMirror.Timeout);

        Task WriteAsync(string key, string json, bool compresses = false)
        {
            var parts = new StateParts(RecordKey.Prefix("shop", Folders.StateParts));
            return client.ExecuteAsync(
                new Command([], parts.Write(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(json), compresses).Writes)
            );
        }
    }

    private static async Task<ApplicationProcesses> StartAsync(TestCluster cluster)
    {
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        var application = new ApplicationProcesses(cluster.ClientOptions());
        await application.StartAsync();
        return application;
    }
}
