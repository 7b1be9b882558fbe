using System.Text.Json;
using Lattice.Client;
using Lattice.EndToEnd.Tests.Applications;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.TestApplication;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>Data and JSON output of a released version must work with this one.</summary>
[Full(Part.Upgrade)]
public sealed class ReleasedDataTests
{
    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    public Task Data_and_backups_of_an_earlier_release_can_be_opened_and_restored(string version) => OpenAndRestoreAsync(version);

    [Fact]
    [Promise]
    public Task Data_and_backups_of_the_last_release_can_be_opened_and_restored() => OpenAndRestoreAsync("0.6.0");

    [Fact]
    public async Task An_export_that_could_miss_a_new_expiry_is_refused_until_the_upgrade_is_finalized()
    {
        using var cluster = new TestCluster(name: ReleasedData.ClusterName);
        new ReleasedData("0.6.0").Unpack(Path.GetDirectoryName(cluster.DataOf(1))!);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        using var ended = new CancellationTokenSource();
        Task load = Task.Run(ProlongAsync);

        ProcessResult refused = await ExportUntilAsync(cluster, succeeds: false);
        cluster.Run("admin", "finalize-upgrade", "--yes").AssertSucceeded();
        ProcessResult exported = await ExportUntilAsync(cluster, succeeds: true);

        await ended.CancelAsync();
        await load;
        Assert.Equal("", refused.Output);
        Assert.Contains("'lattice admin finalize-upgrade'", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("lasting", exported.Output, StringComparison.Ordinal);

        async Task ProlongAsync()
        {
            while (!ended.IsCancellationRequested)
            {
                await client.ExpireAsync("lasting", TimeSpan.FromDays(1));
            }
        }
    }

    /// <summary>Before the upgrade is finalized, an export succeeds only while the groups are idle.</summary>
    private static Task<ProcessResult> ExportUntilAsync(TestCluster cluster, bool succeeds) =>
        Eventually.HoldsAsync(
            () => Task.FromResult(cluster.Run("scan", "", "--json")),
            export => export.ExitCode == 0 == succeeds,
            TimeSpan.FromSeconds(60),
            succeeds ? "an export succeeds" : "an export is refused"
        );

    private static async Task OpenAndRestoreAsync(string version)
    {
        var released = new ReleasedData(version);
        if (!released.Exists)
        {
            await released.CreateAsync();
            Assert.Fail($"The files of version {version} were missing, and have been created. Commit them.");
        }

        using var cluster = new TestCluster(name: ReleasedData.ClusterName);
        string data = Path.GetDirectoryName(cluster.DataOf(1))!;
        released.Unpack(data);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await AssertHoldsAsync(cluster, released);
        AssertPrintsAllOf(cluster, released);
        if (released.Facts is { } facts)
        {
            // A restore ends all watches, so only the opened data has this history.
            ProcessResult watch = cluster.Run("watch", "watched/", "--after", facts.WatchToken, "--limit", "4");
            watch.AssertSucceeded();
            Assert.Equal(
                ["put watched/a 1", "put watched/a 2", "put watched/b 1", "delete watched/b"],
                watch.Output.TrimEnd().Split('\n').OrderBy(line => line.Split('\t')[1]).Select(line => line.Replace('\t', ' ').TrimEnd())
            );
        }

        cluster.Run("put", "text", "another value").AssertSucceeded();
        foreach (int node in cluster.Nodes)
        {
            cluster[node].Terminate();
        }

        foreach (int node in cluster.Nodes)
        {
            cluster.Run("restore", $"{node}", Path.Combine(data, "backup"), "--force").AssertSucceeded();
        }

        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await AssertHoldsAsync(cluster, released);
        if (released.Facts is not null)
        {
            await AssertGrainsHaveTheirStateAsync(cluster);
        }
    }

    private static async Task AssertGrainsHaveTheirStateAsync(TestCluster cluster)
    {
        await using var application = new ApplicationProcesses(cluster.ClientOptions());
        await application.StartAsync();
        Assert.Equal(1, await application.Client.GetGrain<ILedgerGrain>(1).LastAsync());
        Assert.Equal((0, 1), await application.Client.GetGrain<IAccountGrain>(2).UnitsAsync());
        ILedgerGrain reminded = application.Client.GetGrain<ILedgerGrain>(2);
        int before = await reminded.RemindersAsync();
        await Eventually.HoldsAsync(reminded.RemindersAsync, now => now > before, TimeSpan.FromSeconds(60), "the stored reminder fires");
    }

    private static async Task AssertHoldsAsync(TestCluster cluster, ReleasedData released)
    {
        if (released.Facts is { } facts)
        {
            await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
            Assert.True(
                await client.Etcd.GetAsync("registry/pod") is { Text: "running", Version: 2 } pod && pod.ModRevision == facts.EtcdRevision
            );
            if (DateTimeOffset.UtcNow < facts.LeaseEnds.AddHours(-1))
            {
                Assert.NotNull(await client.GetAsync("leased"));
                cluster.Run("lease", "revoke", facts.Lease).AssertSucceeded();
            }
            else
            {
                // It may have ended.
                cluster.Run("lease", "revoke", facts.Lease);
            }

            await Eventually.HoldsAsync(
                () => client.GetAsync("leased"),
                record => record is null,
                TimeSpan.FromSeconds(60),
                "the lease ends"
            );
        }

        ProcessResult scan = await ExportUntilAsync(cluster, succeeds: true);
        Dictionary<string, JsonElement> held = Parse(ReleasedData.Lasting(scan.Output));
        Dictionary<string, JsonElement> written = Parse(released.Records);

        // The files keep the times at which their records expire. Such a record has to be gone.
        foreach (string key in written.Where(record => HasExpired(record.Value)).Select(record => record.Key).ToArray())
        {
            written.Remove(key);
        }

        Assert.Equal(written.Keys.Order(StringComparer.Ordinal), held.Keys.Order(StringComparer.Ordinal));
        foreach ((string key, JsonElement record) in written)
        {
            Assert.All(record.EnumerateObject(), field =>
                Assert.Equal(field.Value.GetRawText(), held[key].GetProperty(field.Name).GetRawText())
            );
        }
    }

    private static bool HasExpired(JsonElement record) =>
        record.TryGetProperty("expires", out JsonElement expires)
        && expires.ValueKind == JsonValueKind.String
        && expires.GetDateTimeOffset() <= DateTimeOffset.UtcNow;

    /// <summary>Every field of the released JSON output must still exist.</summary>
    private static void AssertPrintsAllOf(TestCluster cluster, ReleasedData released)
    {
        foreach (string[] line in released.JsonOutputs)
        {
            string command = line[0];
            string Differences()
            {
                ProcessResult result = cluster.Run([.. command.Split(' '), "--json"]);
                return result.ExitCode == 0
                    ? string.Join('\n', ReleasedJson.Compare(JsonElement.Parse(line[1]), JsonElement.Parse(result.Output), command))
                    : result.ToString();
            }

            if (command is "status" or "admin incidents" || command.StartsWith("admin trace", StringComparison.Ordinal))
            {
                // A group has no age of its agreement before the first one, and an event of a whole node has no group. A write leads to
                // both an agreement and an event of a group. While leaders move after the start, these commands can also fail.
                Eventually.Holds(
                    () =>
                    {
                        cluster.Run("put", "text", "another value").AssertSucceeded();
                        return Differences();
                    },
                    differences => differences.Length == 0,
                    TimeSpan.FromSeconds(60)
                );
            }
            else
            {
                Assert.Equal("", Differences());
            }
        }
    }

    private static Dictionary<string, JsonElement> Parse(string lines) =>
        lines
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line))
            .ToDictionary(record => record.GetProperty("key").GetString()!, StringComparer.Ordinal);
}
