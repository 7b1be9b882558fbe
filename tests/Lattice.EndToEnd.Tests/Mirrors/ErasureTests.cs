using System.Diagnostics;
using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Core.Disk;
using Lattice.Core.Snapshots;
using Lattice.EndToEnd.Tests.Applications;
using Lattice.EndToEnd.Tests.Archives;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.Grains.Requests;
using Lattice.TestApplication;

namespace Lattice.EndToEnd.Tests.Mirrors;

/// <summary>Erases a customer who has every kind of data. Her id and her address both contain the marker.</summary>
[Full(Part.Mirror)]
public sealed class ErasureTests(PrivatePostgreSql server) : IClassFixture<PrivatePostgreSql>, IDisposable
{
    private const string Marker = "Qz7vKx2Jw9";
    private const string Key = $"{Marker}@example.org";
    private const string Ada = $"customer/{Key}";
    private const string Billing = $"billing/{Key}";

    private readonly TestFolder _folder = new();

    private string Target => Directory.CreateDirectory(_folder.File("archive")).FullName;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_erased_customer_is_in_no_record_no_row_and_no_restored_cluster()
    {
        string key = ArchiveCommands.WriteKey(_folder.File("key"));
        using var cluster = new TestCluster(nodes: 1, shards: 2, extra: ArchiveCommands.Settings(Target, key));
        using var mirror = new TestMirror(server, cluster, "shop");
        string moment;
        await using (ApplicationProcesses application = await StartAsync(cluster))
        {
            await AddCustomersAsync(cluster, application);
            mirror.Start();
            cluster.WaitForArchive(DateTimeOffset.UtcNow);
            moment = ArchiveCommands.Text(DateTimeOffset.UtcNow);
            cluster.Succeed("backup", "--cluster", _folder.File("backup"));
            await File.WriteAllTextAsync(_folder.File("records"), cluster.Succeed("scan", "shop/", "--json"));
            AssertRefused($"letters/{Key}. Among those are {Billing}", Ada);
            AssertRefused("news/all. Among those are customer/", "customer/all", "--allow-empty");
            AssertRefused("the number 255 is ledger/FF", "ledger/255");
            AssertRefused("'ledger/FF' has no data", "ledger/255", "--numbers", "decimal");
            AssertRefused("'biling/bob' has no data", "customer/bob", "biling/bob", "--keep-streams");
            cluster.Succeed("put", @"shop/state/note/note/CORP\nina", "{}");
            AssertRefused("print a backslash twice", @"note/CORP\\nina");
            AssertRefused("print a backslash twice", @"note/CORP\\nina", "--allow-empty");
            cluster.Succeed("grains", "erase", "shop", @"note/CORP\nina", "--yes");
            cluster.Succeed("grains", "erase", "shop", "removed/class", "--allow-empty", "--yes");
            string target = Target;
            Directory.Move(target, target + ".away");
            AssertRefused("the archive has not stored the erasure", "removed/class", "--allow-empty");
            Directory.Move(target + ".away", target);
            Assert.Equal("1|1|1", CountRows(mirror));

            string report = cluster.Succeed("grains", "erase", "shop", Ada, Billing, "--yes");

            string[] kinds =
            [
                "state: 2",
                "journal",
                "transactional-state",
                "index-entry",
                "reminder",
                "subscriptions: 2",
                "event",
                "dead-letter",
            ];
            Assert.All(kinds, kind => Assert.Contains(kind, report, StringComparison.Ordinal));
            Eventually.Holds(
                () => cluster.Run("scan", "shop/directory/").Output,
                all => !all.Contains(Key, StringComparison.Ordinal),
                TestMirror.Timeout
            );
            await AssertOnlyAdaIsGoneAsync(cluster);
            Assert.Equal("0|0|0", CountRows(mirror));
            Assert.Contains("no records", cluster.Succeed("grains", "erase", "shop", Ada, Billing, "--yes"), StringComparison.Ordinal);
            await AssertLateWritesFailAsync(application.Client.GetGrain<ICustomerGrain>(Key));
        }

        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        Assert.Equal("", cluster.Run("archive", "history", $"shop/state/profile/{Ada}").Output);
        Assert.Contains("Bob Street", cluster.Succeed("grains", "history", "shop", "customer/bob"), StringComparison.Ordinal);

        string[] export = ["archive", "export", _folder.File("export"), "--at"];
        Assert.Contains("were erased since", cluster.Run([.. export, moment]).Errors, StringComparison.Ordinal);
        cluster.Succeed([.. export, "latest"]);

        // The late calls have activated her grain in silos that are killed now.
        cluster.Succeed("delete", "--prefix", "shop/directory/", "--yes");
        cluster.Succeed("restore", "prefix", "shop/", "--at", moment, "--exact", "--yes", "--force");
        cluster.Succeed("restore", "prefix", "shop/", _folder.File("backup"), "--yes", "--force");
        Assert.Contains(
            $"{Ada}' belongs to an erased grain",
            cluster.Run("import", _folder.File("records")).Errors,
            StringComparison.Ordinal
        );
        await AssertOnlyAdaIsGoneAsync(cluster);

        using (var other = new TestCluster(nodes: 1))
        {
            other.StartAll();
            other.WaitUntilHealthy(ArchiveCommands.Deadline);
            string[] prefix = ["restore", "prefix", "shop/", _folder.File("backup"), "--yes", "--force", "--key-file", key];
            Assert.Contains("may come back", other.Run(prefix).Errors, StringComparison.Ordinal);
            other.Succeed([.. prefix, "--from", Target]);
            await AssertOnlyAdaIsGoneAsync(other);
        }

        using var copy = new TestCluster(nodes: 1);
        copy.Succeed("restore", "1", "--copy", "--from", Target, "--key-file", key, "--at", moment);
        copy.StartAll();
        await AssertOnlyAdaIsGoneAsync(copy);

        copy[1].Kill();
        string[] fromBackup = ["restore", "1", _folder.File("backup"), "--copy", "--key-file", key];
        Assert.Contains("may come back. Nothing was changed", copy.Run(fromBackup).Errors, StringComparison.Ordinal);
        copy.Succeed([.. fromBackup, "--allow-erased"]);
        Directory.Delete(Path.GetDirectoryName(copy.DataOf(1))!, recursive: true);
        Assert.DoesNotContain("may come back", copy.Run([.. fromBackup, "--from", Target]).Errors, StringComparison.Ordinal);
        copy.StartAll();
        await AssertOnlyAdaIsGoneAsync(copy);

        cluster[1].Kill();
        cluster.Succeed("restore", "1", _folder.File("backup"));
        cluster.StartAll();
        await AssertOnlyAdaIsGoneAsync(cluster);
        Assert.Equal("0|0|0", CountRows(mirror));

        cluster.WaitForArchive(DateTimeOffset.UtcNow);
        cluster[1].Kill();
        Directory.Move(Path.Combine(Target, "withdrawals"), _folder.File("list"));
        Assert.Contains("lacks its list of erasures", cluster.Run("archive", "verify").Errors, StringComparison.Ordinal);

        Directory.Delete(Path.GetDirectoryName(cluster.DataOf(1))!, recursive: true);
        Assert.Contains("may come back. Nothing was changed", cluster.Run("restore", "1", "--at", moment).Errors, StringComparison.Ordinal);

        // A node that is restored without any list waits for that of the archive.
        Directory.Move(Target, _folder.File("away"));
        cluster.Succeed("restore", "1", _folder.File("backup"));
        cluster.StartAll();
        AssertWaitsForList(cluster);
        Directory.Move(_folder.File("list"), Path.Combine(_folder.File("away"), "withdrawals"));
        Directory.Move(_folder.File("away"), _folder.File("archive"));
        Eventually.Holds(() => cluster.Run("get", "shop/state/profile/customer/bob").ExitCode, code => code == 0, TimeSpan.FromMinutes(5));
        await AssertOnlyAdaIsGoneAsync(cluster);

        void AssertRefused(string reason, params string[] arguments) =>
            Assert.Contains(reason, cluster.Run(["grains", "erase", "shop", .. arguments, "--yes"]).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_are_restored_without_the_list_join_a_serving_cluster_and_begin_one_only_with_consent()
    {
        const string State = $"shop/state/profile/{Ada}";
        using var cluster = new TestCluster(nodes: 3);
        cluster.StartAll();
        cluster.WaitUntilHealthy(ArchiveCommands.Deadline);
        cluster.Succeed("put", State, "{}");
        cluster.Succeed("backup", "--cluster", _folder.File("backup"));

        Restore(2);
        cluster.Start(2);
        cluster.WaitUntilHealthy(ArchiveCommands.Deadline);

        // Node 3 may have missed an erasure. The second restore of node 1 finds former data, whose list is in doubt.
        cluster[3].Kill();
        Array.ForEach([1, 2], Restore);
        cluster.Succeed("restore", "1", _folder.File("backup"));
        cluster.StartAll();
        AssertWaitsForList(cluster);

        Assert.Contains("no longer waits", cluster.Succeed("admin", "resume", "--allow-erased"), StringComparison.Ordinal);
        cluster.WaitUntilHealthy(ArchiveCommands.Deadline);
        Assert.Equal("{}", cluster.Succeed("get", State).Trim());

        cluster[1].Kill();
        File.Delete(Path.Combine(cluster.DataOf(1), "withdrawals"));
        Assert.Contains("--allow-erased", cluster.Run("restore", "1", _folder.File("backup")).Errors, StringComparison.Ordinal);

        void Restore(int node)
        {
            cluster[node].Kill();
            Directory.Delete(cluster.DataOf(node), recursive: true);
            cluster.Succeed("restore", $"{node}", _folder.File("backup"));
        }
    }

    [Fact]
    public async Task A_standby_that_is_promoted_to_an_earlier_moment_lacks_the_erased_customer()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.Set(1, "delay_minutes = 0", "delay_minutes = 60");
        sites.East.StartAll();
        Eventually.Holds(() => sites.East.Run("status").ExitCode, code => code == 0, ArchiveCommands.Deadline, sites.East.Logs);
        await using ApplicationProcesses application = await StartAsync(sites.West);
        await AddCustomersAsync(sites.West, application);
        string before = ArchiveCommands.Text(DateTimeOffset.UtcNow);
        sites.West.Succeed("grains", "erase", "shop", Ada, Billing, "--yes");
        sites.West.WaitForArchive(DateTimeOffset.UtcNow);

        sites.East.Succeed("admin", "promote", "--yes", "--at", before);

        await AssertOnlyAdaIsGoneAsync(sites.East);
        Assert.NotEqual("", sites.East.Succeed("scan", "shop/{erasures}/closed/"));

        // The former primary's archive does not list a later erasure. The restored announcement of a silo may delay that.
        string[] history = ["grains", "history", "shop", "customer/bob", "--from", sites.TargetOf("west"), "--key-file", sites.KeyFile];
        Assert.Contains("Bob Street", sites.East.Succeed(history), StringComparison.Ordinal);
        string[] erase = ["grains", "erase", "shop", "customer/bob", "--keep-streams", "--yes"];
        Eventually.Holds(() => sites.East.Run(erase).ExitCode, code => code == 0, ArchiveCommands.Deadline, sites.East.Logs);
        Eventually.Holds(() => sites.East.Run(history), shown => shown is { Output: "", ExitCode: 1 }, ArchiveCommands.Deadline);

        sites.East[1].Kill();
        Directory.Move(sites.TargetOf("east"), _folder.File("away"));
        string[] former = ["--from", sites.TargetOf("west"), "--key-file", sites.KeyFile];
        using var copy = new TestCluster(nodes: 1);
        Assert.Equal("", copy.Run(history).Output);
        Assert.Contains("Bob Street", copy.Succeed([.. history, "--allow-erased"]), StringComparison.Ordinal);
        Assert.All(
            (string[][])
                [
                    ["restore", "1", "--copy"],
                    ["archive", "export", _folder.File("export")],
                ],
            command => Assert.Contains("--allow-erased", copy.Run([.. command, .. former, "--at", before]).Errors, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_standby_that_is_promoted_to_an_earlier_moment_without_the_list_waits_for_consent()
    {
        using var sites = new StandbySites(primaryNodes: 1, standbyNodes: 1);
        sites.East.Set(1, "delay_minutes = 0", "delay_minutes = 60");
        sites.East.StartAll();
        Eventually.Holds(() => sites.East.Run("status").ExitCode, code => code == 0, ArchiveCommands.Deadline, sites.East.Logs);
        sites.West.Succeed("put", $"shop/state/profile/{Ada}", "{}");
        string before = ArchiveCommands.Text(DateTimeOffset.UtcNow);
        sites.West.WaitForArchive(DateTimeOffset.UtcNow);

        // A running primary would write the list again.
        sites.West[1].Kill();
        Directory.Delete(Path.Combine(sites.TargetOf("west"), "withdrawals"), recursive: true);

        ProcessResult promotion = sites.East.Run("admin", "promote", "--yes", "--at", before);

        Assert.Contains("does not serve all its groups yet", promotion.Errors, StringComparison.Ordinal);
        AssertWaitsForList(sites.East);
        sites.East.Succeed("admin", "resume", "--allow-erased");
        sites.East.WaitUntilHealthy(ArchiveCommands.Deadline);
    }

    [Fact]
    public async Task The_files_of_an_idle_cluster_lose_the_bytes_within_the_stated_time()
    {
        using var cluster = new TestCluster(nodes: 3, shards: 2);
        await using (ApplicationProcesses application = await StartAsync(cluster))
        {
            await AddCustomersAsync(cluster, application);
            await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
            await client.GetWatchTokenAsync(KeyRange.Prefix("shop/"));
            await client.Transaction().Get($"shop/state/profile/{Ada}").Put("other", "").CommitAsync();
            cluster.Succeed("admin", "snapshot", "1");
            cluster.Succeed("admin", "compact-log", "2", "1000");
            Assert.Contains(FilesWithMarker(cluster), file => file.EndsWith(".wal", StringComparison.Ordinal));
            Assert.Contains(FilesWithMarker(cluster), file => file.EndsWith(".blob", StringComparison.Ordinal));

            cluster.Succeed("grains", "erase", "shop", Ada, Billing, "--yes");
        }

        await Eventually.HoldsAsync(
            () => cluster.Nodes.All(node => cluster[node].Output.Contains("no longer have the bytes", StringComparison.Ordinal)),
            TimeSpan.FromMinutes(30),
            "all nodes have purged their files"
        );
        Assert.Empty(FilesWithMarker(cluster));
        await AssertOnlyAdaIsGoneAsync(cluster);

        // A snapshot is compressed, so its bytes would hide the marker.
        string[] snapshots = Directory.GetFiles(cluster.Root, "snapshot-*.snap", SearchOption.AllDirectories);
        using SnapshotFileReader snapshot = SnapshotFile.Open(new PhysicalDisk(), Assert.Single(snapshots));
        SnapshotRecord[] records = [.. snapshot.Sections.SelectMany(section => snapshot.ReadRecords(section, default))];
        Assert.NotEmpty(records);
        Assert.DoesNotContain(records, found => HasMarker(found.Key.Span) || HasMarker(found.Record.Value.Span));
    }

    [Fact]
    public async Task A_copy_for_tests_fires_no_reminder_and_delivers_no_event_until_it_is_resumed()
    {
        using var cluster = new TestCluster(nodes: 1, shards: 1);
        await using (ApplicationProcesses production = await StartAsync(cluster))
        {
            await production.Client.GetGrain<ILedgerGrain>(1).RemindAsync();
            cluster.Succeed("backup", "--cluster", _folder.File("backup"));
        }

        using var copy = new TestCluster(nodes: 1);
        copy.Succeed("restore", "1", _folder.File("backup"), "--copy", "--allow-erased");
        await using ApplicationProcesses application = await StartAsync(copy);
        (ILedgerGrain copied, ILedgerGrain added) = (
            application.Client.GetGrain<ILedgerGrain>(1),
            application.Client.GetGrain<ILedgerGrain>(2)
        );
        IOrderGrain subscriber = application.Client.GetGrain<IOrderGrain>(1);
        int fired = await copied.RemindersAsync();
        await added.RemindAsync();
        Assert.True(await application.Client.GetGrain<IClaimGrain>(1).TakeAsync("a", number: 1, stream: 1));

        Assert.Contains("copy for tests", copy.Succeed("applications", "show", "shop"), StringComparison.Ordinal);

        // An erasure takes several periods of the reminders, and lets the silo read them again.
        copy.Succeed("grains", "erase", "shop", "customer/other", "--allow-empty", "--yes");
        Assert.Equal(
            (fired, 0, 1),
            (await copied.RemindersAsync(), await added.RemindersAsync(), (await subscriber.MissingAsync(1)).Length)
        );

        copy.Succeed("applications", "resume", "shop", "--yes");
        await Eventually.HoldsAsync(copied.RemindersAsync, count => count > fired, TestMirror.Timeout, "the reminder fires");
        await Eventually.HoldsAsync(() => subscriber.MissingAsync(1), missing => missing is [], TestMirror.Timeout, "the event arrives");
    }

    private static void AssertWaitsForList(TestCluster cluster)
    {
        const string Remedy = "lattice admin resume --allow-erased";
        Eventually.Holds(
            () => cluster.Run("status").Output,
            status => status.Contains(Remedy, StringComparison.Ordinal) && status.Contains("Unavailable", StringComparison.Ordinal),
            ArchiveCommands.Deadline
        );
        Eventually.Holds(
            () => cluster.Run("get", $"shop/state/profile/{Ada}", "--timeout", "2"),
            read =>
                read.Output.Length == 0
                    ? read.Errors.Contains(Remedy, StringComparison.Ordinal)
                    : throw new InvalidOperationException(read.Output),
            ArchiveCommands.Deadline
        );
    }

    private static bool HasMarker(ReadOnlySpan<byte> bytes) => bytes.IndexOf(Encoding.ASCII.GetBytes(Marker)) >= 0;

    /// <summary>RocksDB deletes files while they are read, and grep then goes on.</summary>
    private static string[] FilesWithMarker(TestCluster cluster)
    {
        using Process grep = Process.Start(
            new ProcessStartInfo("grep", ["-rlsaF", Marker, cluster.Root]) { RedirectStandardOutput = true }
        )!;
        return grep.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private static string CountRows(TestMirror mirror)
    {
        mirror.WaitUntilComplete("shop");
        IEnumerable<string> counts = ((string[])["profile", "events", "billing"]).Select(table =>
            $"(select count(*) from shop.{table} where grain_key like '{Marker}%')"
        );
        return mirror.Query($"select {string.Join(", ", counts)}");
    }

    private static async Task AssertLateWritesFailAsync(ICustomerGrain ada)
    {
        Assert.Equal("", await ada.RecallAsync());
        foreach (string kind in (string[])["state", "event", "reminder"])
        {
            Exception refusal = await Assert.ThrowsAnyAsync<Exception>(() => ada.StoreAsync(kind, Marker));
            Assert.Contains("is erased", $"{refusal}", StringComparison.Ordinal);
        }
    }

    private static async Task AssertOnlyAdaIsGoneAsync(TestCluster cluster)
    {
        await using LatticeClient client = await cluster.ConnectToOnlyAsync(1, TestMirror.Timeout);
        List<ScannedRecord> records = await client.ScanPrefixAsync("shop/").ToListAsync();
        Assert.Empty(
            records.Where(found => HasMarker(found.Key.Span) || HasMarker(found.Record.Value.Span)).Select(found => found.KeyText)
        );
        Assert.Contains(records, found => found.KeyText == "shop/state/profile/customer/bob");
        Assert.Contains(
            "bob",
            records.Single(found => found.KeyText == "shop/state/PubSubRendezvousGrain/pubsubrendezvous/orders/news/all").Record.Text,
            StringComparison.Ordinal
        );
    }

    private static async Task<ApplicationProcesses> StartAsync(TestCluster cluster)
    {
        cluster.Nodes.Where(node => !cluster.IsRunning(node)).ToList().ForEach(node => cluster.Start(node));
        cluster.WaitUntilHealthy(ArchiveCommands.Deadline);
        var application = new ApplicationProcesses(cluster.ClientOptions());
        await application.StartAsync();
        return application;
    }

    private static async Task AddCustomersAsync(TestCluster cluster, ApplicationProcesses application)
    {
        await RegisterAsync("bob", "Bob Street");
        await RegisterAsync(Key, $"{Marker} Street");

        // A delivery would take minutes to fail for good.
        await using LatticeClient client = await LatticeClient.ConnectAsync(cluster.ClientOptions());
        ScannedRecord letter = await client.ScanPrefixAsync("shop/streams/").FirstAsync(found => HasMarker(found.Record.Value.Span));
        var queue = new StreamQueue("shop", TestApplication.TestApplication.Streams, 0);
        byte[] dead = queue.DeadLetterOf(token: 1, isUnreadable: false);
        await client.PutAsync(dead, letter.Record.Value);
        await client.PutAsync(queue.ErrorOf(dead), new DeliveryError(DateTimeOffset.UtcNow, $"letters/{Key}", Ada, "").Encode());

        // The first calls of a silo may time out.
        Task RegisterAsync(string key, string address) =>
            Eventually.HoldsAsync(
                () => Record.ExceptionAsync(() => application.Client.GetGrain<ICustomerGrain>(key).RegisterAsync(address)),
                failure => failure is null,
                TestMirror.Timeout,
                "the registration"
            );
    }
}
