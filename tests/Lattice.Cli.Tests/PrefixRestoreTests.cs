using System.Text.Json.Nodes;
using Lattice.Cli.Applications;
using Lattice.Cli.Archives;
using Lattice.Cli.Cluster;
using Lattice.Client;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Tests;

/// <summary>Restores of the records that Orleans applications store.</summary>
public sealed class PrefixRestoreTests
{
    private const string Progress = "shop/unique-indexes/Default/User/email/progress";
    private const string Complete = """{"kinds":["user/user"],"outlived":[],"isComplete":true}""";
    private const string Queue = "shop/streams/{events/0}/";

    private static readonly byte[] Prefix = "shop/"u8.ToArray();

    private readonly ManualTime _time = new();
    private readonly InMemoryLatticeClient _backup = new();
    private readonly InMemoryLatticeClient _cluster;

    public PrefixRestoreTests() => _cluster = new InMemoryLatticeClient(_time);

    [Theory]
    [InlineData(false, "shop/changed=old shop/deleted=old shop/newer=new shop2=new")]
    [InlineData(true, "shop/changed=old shop/deleted=old shop2=new")]
    public async Task Only_an_exact_restore_deletes_newer_records(bool isExact, string expected)
    {
        await PutAsync(_backup, "old", "shop/changed", "shop/deleted");
        await PutAsync(_cluster, "new", "shop/changed", "shop/newer", "shop2");

        Assert.Equal((2, isExact ? 1 : 0), await RestoreAsync(isExact));

        Assert.Equal(expected, string.Join(' ', await _cluster.ScanAsync().Select(r => $"{r.KeyText}={r.Record.Text}").ToListAsync()));
    }

    [Theory]
    [InlineData("shop/members/blue", """{"format":1,"silos":[AGE]}""", true)]
    [InlineData("shop/directory/blue/user/7", """{"grain":"user/7","activation":"AGE"}""", true)]
    [InlineData("shop/indexes/Default/User/age/silos/blue/10.0.0.1:11111@5", "AGE", true)]
    [InlineData("shop/members/ann", """{"format":1,"age":AGE}""", false)]
    [InlineData("shop/directory/home/ann", "AGE", false)]
    public async Task Records_of_the_present_silos_stay_and_other_records_with_such_keys_are_restored(string key, string value, bool stays)
    {
        (string old, string present) = (
            value.Replace("AGE", "1", StringComparison.Ordinal),
            value.Replace("AGE", "2", StringComparison.Ordinal)
        );
        await PutAsync(_backup, old, key);
        await PutAsync(_cluster, present, key, $"{key}0");

        await RestoreAsync(isExact: true);

        Assert.Equal(stays ? (present, present) : (old, null), (await TextAsync(key), await TextAsync($"{key}0")));
    }

    [Theory]
    [InlineData(null, "A B", "A B")]
    [InlineData("A", "A B", "A B")]
    [InlineData("C", "A B", "A B C")]
    [InlineData("A B C", "B", "A B C")]
    public async Task The_versions_of_classes_are_added_to_those_of_the_cluster(string? present, string restored, string expected)
    {
        const string Key = "shop/layout/classes";
        await PutAsync(_backup, Layout(restored, """{"former":"A","later":"B"}"""), Key);
        await PutAsync(_cluster, Layout(present ?? "", renamed: ""), present is null ? [] : [Key]);

        await RestoreAsync(isExact: true);

        string stored = (await TextAsync(Key))!;
        JsonNode cart = Assert.Single(JsonNode.Parse(stored.Split('\n')[0])!["classes"]!.AsArray())!;
        Assert.Equal(expected, string.Join(' ', cart["versions"]!.AsArray().Select(version => version!["members"]![0]!["name"])));
        Assert.Single(cart["renamed"]!.AsArray());

        static string Layout(string members, string renamed)
        {
            string versions = string.Join(
                ',',
                members.Split(' ').Select(name => $$"""{"conversions":[],"members":[{"name":"{{name}}"}]}""")
            );
            return $$"""{"format":1,"classes":[{"names":["Cart"],"versions":[{{versions}}],"renamed":[{{renamed}}],"replaced":[]}]}"""
                + "\n1+0 0123456789abcdef";
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Indexes_are_suspended_by_their_first_state_and_lose_their_progress_afterwards(bool isKilled)
    {
        await PutAsync(_cluster, Complete, Progress, $"other-{Progress}");
        var writer = new ApplicationWriter(_cluster, TextWriter.Null);

        await writer.PutAsync("shop/state/user/us/7"u8.ToArray(), "{}"u8.ToArray(), timeToLive: null);
        Assert.Equal(Complete, await TextAsync(Progress));
        await writer.PutAsync("shop/state/user/user/7"u8.ToArray(), "{}"u8.ToArray(), timeToLive: null);

        Assert.Matches("\"isComplete\":false.*\"isSuspended\":true", await TextAsync(Progress));
        if (isKilled)
        {
            _time.Pass(TimeSpan.FromMinutes(1));
        }
        else
        {
            await writer.FinishAsync();
        }

        Assert.Equal((null, Complete), (await TextAsync(Progress), await TextAsync($"other-{Progress}")));
    }

    [Theory]
    [InlineData("5 5", "90 90", "90 90")]
    [InlineData("5 5", "80 90", "80 90")]
    [InlineData("3 5", "90 90", "3 90")]
    [InlineData("5 5", "0 0", "5 5")]
    [InlineData("3 5", "0 0", "3 5")]
    public async Task A_queue_keeps_its_numbers_and_continues_with_the_first_waiting_event(string then, string now, string expected)
    {
        foreach ((InMemoryLatticeClient store, string[] position) in new[] { (_backup, then.Split(' ')), (_cluster, now.Split(' ')) })
        {
            await PutAsync(store, position[0], $"{Queue}delivered");
            await PutAsync(store, position[1], $"{Queue}last");
        }

        await RestoreAsync(isExact: true);

        Assert.Equal(expected, $"{await TextAsync($"{Queue}delivered")} {await TextAsync($"{Queue}last")}");
    }

    [Fact]
    public async Task The_restore_of_a_grain_leaves_grains_with_similar_ids_alone()
    {
        string[] others = [.. KeysOf("user/42"), .. KeysOf("user/4/1"), .. KeysOf("team/user/4"), .. KeysOf("superuser/4")];
        await PutAsync(_backup, "old", others);
        await PutAsync(_cluster, "new", [.. others, .. KeysOf("user/4")]);

        Assert.Equal((0, KeysOf("user/4").Length), await RestoreAsync(isExact: true, new GrainRecords(Prefix, "user/4")));

        Assert.Equal(others.Order(StringComparer.Ordinal), await _cluster.ScanAsync().Select(found => found.KeyText).ToListAsync());

        static string[] KeysOf(string grain) =>
            [
                $"shop/state/profile/{grain}",
                $"shop/state-parts/{{shop/state/profile/{grain}}}/1",
                $"shop/journals/{{events/{grain}}}/head",
                $"shop/state-parts/shop/journals/{{events/{grain}}}/000000/events/0000000001/1",
                $"shop/transactions/{{balance/{grain}}}/header",
                $"shop/reminders/0123abcd/renew/{grain}",
            ];
    }

    [Theory]
    [InlineData(true, "1")]
    [InlineData(false, null)]
    public async Task A_move_is_unfinished_again_when_the_copy_of_a_state_is_deleted(bool isInBackup, string? mark)
    {
        await PutAsync(_backup, "old", isInBackup ? "shop/state/profile/user/4" : "shop/other");
        await PutAsync(_cluster, "1", "shop/state/profile/user/4", "shop/moved/storages/Default");

        await RestoreAsync(isExact: true, new GrainRecords(Prefix, "user/4"));

        Assert.Equal(mark, await TextAsync("shop/moved/storages/Default"));
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(2)]
    public async Task Expiry_follows_the_clock_of_the_nodes_and_a_repetition_finds_no_difference(int hoursAhead)
    {
        await _cluster.PutAsync("shop/session", "old", TimeSpan.FromHours(1));
        List<ScannedRecord> backup = await _cluster.ScanAsync().ToListAsync();
        await _cluster.PutAsync("shop/session", "new");
        var wrong = new ManualTime { Now = _time.Now.AddHours(hoursAhead) };
        long nowMs = _time.Now.ToUnixTimeMilliseconds();
        var clock = new ClusterClock(wrong);
        clock.Set(asked: wrong.Now, [0, nowMs, 2 * nowMs, nowMs]);
        var restore = new PrefixRestore(_cluster, clock, Prefix, now => backup.Where(r => r.Record.ExpiresAt > now)) { IsExact = true };
        TimeSpan latency = TimeSpan.FromMilliseconds(30);
        _time.Pass(latency);

        Assert.Equal((1, 0), await restore.WriteAsync(skipsUnchanged: true, TextWriter.Null, CancellationToken.None));

        Assert.Equal(backup[0].Record.ExpiresAt + latency, (await _cluster.GetAsync("shop/session"))!.ExpiresAt);
        Assert.Equal(new PrefixDifference(0, 0, Unchanged: 1, 0), await restore.CompareAsync(CancellationToken.None));
    }

    private static Task<ulong[]> PutAsync(InMemoryLatticeClient store, string value, params string[] keys) =>
        Task.WhenAll(keys.Select(key => store.PutAsync(key, value)));

    private async Task<string?> TextAsync(string key) => (await _cluster.GetAsync(key))?.Text;

    private async Task<(long Written, long Deleted)> RestoreAsync(bool isExact, GrainRecords? grain = null)
    {
        List<ScannedRecord> records = await _backup.ScanAsync().ToListAsync();
        var restore = new PrefixRestore(_cluster, _time, Prefix, _ => records) { IsExact = isExact, Grain = grain };
        return await restore.WriteAsync(skipsUnchanged: true, TextWriter.Null, CancellationToken.None);
    }
}
