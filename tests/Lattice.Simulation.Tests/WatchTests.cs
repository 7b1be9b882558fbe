using Lattice.Client;
using Lattice.Client.Core.Watches;
using Lattice.Core.Catalog;
using Lattice.Core.State;
using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Node.Balancing;
using Lattice.Protocol.Requests;
using Lattice.Simulation.Cluster;

namespace Lattice.Simulation.Tests;

/// <summary>Limits and lifetime of watches. The seeds of the simulator compare their contents with the history.</summary>
public sealed class WatchTests
{
    private static readonly KeyRange Watched = KeyRange.Prefix("k/");

    [Fact]
    public void A_slow_copy_completes_while_other_watched_keys_fill_the_history()
    {
        var s = new ClientScenario(settings => settings with { KeepChangesBytes = 100_000 });
        s.Run(async () =>
        {
            await Task.WhenAll(ClientScenario.Keys(100).Select(key => s.Client.PutAsync(key, key)));
            await s.Client.GetWatchTokenAsync(KeyRange.Prefix("busy/"));
            var copy = new Dictionary<string, string>();
            await foreach (Change change in s.Client.SnapshotAndWatchAsync("k/").TakeWhile(change => change.Kind != ChangeKind.Progress))
            {
                copy[change.KeyText] = change.Record!.Text;
                await s.Client.PutAsync("busy/key", new string('x', 5_000));
                await (copy.Count == 50 ? s.Client.PutAsync("k/0001", "changed") : s.DelayAsync(100));
            }

            Assert.Equal((100, "changed"), (copy.Count, copy["k/0001"]));
        });
    }

    [Theory]
    [InlineData(6, 0)]
    [InlineData(7, 1)]
    public void Only_the_watch_of_an_export_gets_a_new_expiry(int level, int expected)
    {
        var s = new ClientScenario(levels: new LevelRange(FeatureLevels.Oldest, level));
        s.Run(async () =>
        {
            ulong revision = await s.Client.PutAsync("k/1", "value");
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            await s.Client.ExpireAsync("k/1", TimeSpan.FromHours(1));
            DateTimeOffset? expiry = (await s.Client.GetAsync("k/1"))!.ExpiresAt;

            Change[][] read = await Task.WhenAll(ReadAsync(ExpiryChanges.Option), ReadAsync(WatchOptions.None));

            Assert.Equal(
                Enumerable.Repeat((ExpiryChanges.Kind, revision, expiry), expected),
                read[0].Select(change => (change.Kind, change.Record!.Revision, change.Record.ExpiresAt))
            );
            Assert.Empty(read[1]);

            async Task<Change[]> ReadAsync(WatchOptions options) =>
                await s
                    .Client.WatchAsync(Watched, start, options | WatchOptions.ReportProgress)
                    .TakeWhile(change => change.Kind != ChangeKind.Progress)
                    .ToArrayAsync();
        });
    }

    [Fact]
    public void A_reader_that_pauses_delays_no_other_and_then_gets_every_change()
    {
        var s = new ClientScenario();
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            await using IAsyncEnumerator<Change> slow = s
                .Client.WatchAsync(Watched, start, WatchOptions.ReportProgress)
                .GetAsyncEnumerator();
            await using IAsyncEnumerator<Change> fast = s.Client.WatchAsync(Watched, start).GetAsyncEnumerator();
            await slow.MoveNextAsync();
            var written = new List<ulong>();
            for (int i = 0; i < 40; i++)
            {
                written.Add(await s.Client.PutAsync("k/1", new string('x', 100_000)));
                await fast.MoveNextAsync();
                Assert.Equal(written[^1], fast.Current.Revision);
            }

            var read = new List<ulong>();
            while (read.Count < written.Count && await slow.MoveNextAsync())
            {
                read.AddRange(slow.Current.Kind == ChangeKind.Put ? [slow.Current.Revision] : []);
            }

            Assert.Equal(written, read);
        });
    }

    [Fact]
    public void Many_watches_of_one_client_each_get_the_changes_of_their_range()
    {
        var s = new ClientScenario();
        ReadOnlyMemory<byte>[] keys = ClientScenario.Keys(400);
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            KeyRange[] ranges =
            [
                Watched,
                .. Enumerable.Range(0, 390).Select(i => i % 3 == 0 ? new KeyRange(keys[i], keys[i + 1 + (i % 7)]) : KeyRange.Key(keys[i])),
            ];
            Task all = Task.WhenAll(
                ranges.Select(async range =>
                {
                    string[] expected =
                    [
                        .. keys.Where(key => range.Contains(key.Span)).Select(key => System.Text.Encoding.UTF8.GetString(key.Span)),
                    ];
                    Change[] changes = await s.Client.WatchAsync(range, start).Take(expected.Length).ToArrayAsync();
                    Assert.Equal(expected, changes.Select(change => change.KeyText).Order(StringComparer.Ordinal));
                })
            );
            await Task.WhenAll(keys.Select(key => s.Client.PutAsync(key, key)));
            await all;
        });
    }

    [Fact]
    public void A_group_records_only_watched_prefixes_and_nothing_after_the_last_watch()
    {
        var s = new ClientScenario(settings => settings with { KeepChanges = TimeSpan.FromSeconds(5) });
        WatchToken? start = null;
        s.Run(async () => start = await s.Client.GetWatchTokenAsync(Watched));
        s.Run(() => s.Client.PutAsync("other", "1"));
        Assert.Equal(0, HistoryBytes());
        s.Run(() => s.Client.PutAsync("k/1", "1"));
        Assert.NotEqual(0, HistoryBytes());

        s.Until(() => s.Cluster.Machines.SelectMany(m => m.Process!.Core.Replicas).All(r => r.Group == 0 || r.Watch is not null));
        s.Run(() => s.Client.PutAsync("k/1", "2"));

        Assert.Equal(0, HistoryBytes());
        s.Run(() => s.Client.GetWatchTokenAsync(Watched));
        Assert.Throws<LatticeWatchExpiredException>(() => s.Run(async () => await s.Client.WatchAsync(Watched, start).FirstAsync()));

        long HistoryBytes() => s.StateOf(1).SystemRecords.History.Bytes + s.StateOf(2).SystemRecords.History.Bytes;
    }

    [Fact]
    public void A_quiet_watch_outlives_the_history_of_its_neighbours()
    {
        var s = new ClientScenario(settings => settings with { KeepChanges = TimeSpan.FromSeconds(5), KeepChangesBytes = 5_000 });
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            ValueTask<Change> first = s.Client.WatchAsync(KeyRange.Key("k/{a}quiet"), start).FirstAsync();
            for (int i = 0; i < 200; i++)
            {
                await s.Client.PutAsync("k/{a}busy", new string('x', 500));
                await s.DelayAsync(100);
            }

            Assert.Equal(await s.Client.PutAsync("k/{a}quiet", "1"), (await first).Revision);
            await Assert.ThrowsAsync<LatticeWatchExpiredException>(async () => await s.Client.WatchAsync(Watched, start).FirstAsync());
        });
    }

    [Fact]
    public void A_watcher_can_be_away_while_another_prefix_floods_the_history()
    {
        const int HistoryBytes = 200_000;
        var s = new ClientScenario(settings => settings with { KeepChangesBytes = HistoryBytes });

        var tokens = new Dictionary<string, WatchToken>();
        var written = new List<ulong>();
        s.Run(async () =>
        {
            foreach (string prefix in new[] { "bank/", "bank", "shop/", "" })
            {
                tokens[prefix] = await s.Client.GetWatchTokenAsync(KeyRange.Prefix(prefix));
            }

            for (int i = 0; i < 20; i++)
            {
                // The small write shares its entry with large ones.
                Task flood = Task.WhenAll(
                    Enumerable.Range(0, 10).Select(key => s.Client.PutAsync($"shop/{{a}}{key}", new string('x', 9_000)))
                );
                written.Add(await s.Client.PutAsync("bank/{a}", $"{i}"));
                await flood;
            }
        });
        s.Until(() => HistoryOfTag(s).Bytes <= HistoryBytes);
        AssertWatches();

        // The shares are found again in the stored records.
        s.ReplaceAll(_ => { });
        s.Run(() => Task.WhenAll(Enumerable.Range(0, 50).Select(key => s.Client.PutAsync($"shop/{{a}}{key}", new string('y', 9_000)))));
        s.Until(() => HistoryOfTag(s).Bytes <= HistoryBytes);
        AssertWatches();

        void AssertWatches()
        {
            foreach (string prefix in tokens.Keys)
            {
                if (prefix.StartsWith('b'))
                {
                    s.Run(async () => Assert.Equal(written, await ReadAsync(prefix)));
                }
                else
                {
                    Assert.Throws<LatticeWatchExpiredException>(() => s.Run(() => ReadAsync(prefix)));
                }
            }
        }

        async Task<List<ulong>> ReadAsync(string prefix) =>
            await s.Client.WatchAsync(prefix, tokens[prefix]).Take(written.Count).Select(change => change.Revision).ToListAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    public void A_flood_of_keys_with_the_same_first_letter_causes_no_gap(int otherSegments)
    {
        const int HistoryBytes = 500_000;
        var s = new ClientScenario(settings => settings with { KeepChangesBytes = HistoryBytes });
        WatchToken? start = null;
        ulong written = 0;
        s.Run(async () =>
        {
            await s.Client.GetWatchTokenAsync(KeyRange.All);
            start = await s.Client.GetWatchTokenAsync(KeyRange.Prefix("bank/"));
            await Task.WhenAll(Enumerable.Range(0, otherSegments).Select(segment => s.Client.PutAsync($"other{segment}/{{a}}", "")));
            written = await s.Client.PutAsync("bank/{a}", "1");
            await Task.WhenAll(Enumerable.Range(0, 100).Select(key => s.Client.PutAsync($"billing_{{a}}{key}", new string('x', 9_000))));
            await s.Client.PutAsync("bank/{a}", "2");
        });
        s.Until(() => HistoryOfTag(s).Bytes <= HistoryBytes);

        if (otherSegments == 0)
        {
            ReadFirstChange();
        }
        else
        {
            // There was no room for the segment 'bank/', so it had one share with 'billing_'.
            Assert.Throws<LatticeWatchExpiredException>(ReadFirstChange);
        }

        void ReadFirstChange() =>
            s.Run(async () => Assert.Equal(written, (await s.Client.WatchAsync("bank/", start).FirstAsync()).Revision));
    }

    [Fact]
    public void Changes_within_a_share_are_deleted_when_they_are_old()
    {
        var s = new ClientScenario(settings => settings with { KeepChanges = TimeSpan.FromSeconds(5), KeepChangesBytes = 50_000 });

        s.Run(async () =>
        {
            await s.Client.GetWatchTokenAsync(KeyRange.All);
            await s.Client.PutAsync("bank/{a}", "1");
            await Task.WhenAll(Enumerable.Range(0, 100).Select(key => s.Client.PutAsync($"shop/{{a}}{key}", new string('x', 5_000))));
        });

        Assert.NotEqual(0, HistoryOfTag(s).Bytes);
        s.Until(() => HistoryOfTag(s).IsEmpty);
    }

    [Fact]
    public void A_quiet_watch_outlives_fast_writes_of_large_values()
    {
        var s = new ClientScenario(settings => settings with { KeepChangesBytes = 16 << 20 });
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            ValueTask<Change> first = s.Client.WatchAsync(KeyRange.Key("k/{a}quiet"), start).FirstAsync();
            string value = new('x', 64 << 10);
            for (int i = 0; i < 30; i++)
            {
                await Task.WhenAll(Enumerable.Range(0, 16).Select(key => s.Client.PutAsync($"k/{{a}}{key}", value)));
            }

            Assert.Equal(await s.Client.PutAsync("k/{a}quiet", "1"), (await first).Revision);
        });
    }

    [Fact]
    public void Another_watch_of_the_client_does_not_end_a_quiet_one()
    {
        var s = new ClientScenario(settings => settings with { KeepChangesBytes = 10_000 });
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            ValueTask<Change> first = s.Client.WatchAsync(KeyRange.Key("k/{a}quiet"), start).FirstAsync();
            for (int i = 1; i <= 100; i++)
            {
                await s.Client.PutAsync("k/{a}busy", new string('x', 500));
                await s.DelayAsync(50);
                if (i % 25 == 0)
                {
                    await s.Client.WatchAsync(KeyRange.Key("k/{a}other"), options: WatchOptions.ReportProgress).FirstAsync();
                }
            }

            Assert.Equal(await s.Client.PutAsync("k/{a}quiet", "1"), (await first).Revision);
        });
    }

    [Fact]
    public void A_watch_reports_progress_while_its_client_opens_others()
    {
        var s = new ClientScenario();
        s.Run(async () =>
        {
            IAsyncEnumerable<Change> Watch(string key) => s.Client.WatchAsync(KeyRange.Key(key), options: WatchOptions.ReportProgress);
            Task progress = Watch("k/{a}quiet").Take(3).CountAsync().AsTask();
            for (int i = 0; i < 20; i++)
            {
                await Watch("k/{a}other").FirstAsync();
                await s.DelayAsync(500);
            }

            Assert.True(progress.IsCompletedSuccessfully);
        });
    }

    [Fact]
    public void A_watch_ends_when_the_cluster_is_replaced_and_a_new_one_begins()
    {
        var s = new ClientScenario();
        Task? watch = null;
        s.Run(async () =>
        {
            await Task.WhenAll(ClientScenario.Keys(100).Select(key => s.Client.PutAsync(key, key)));
            watch = s.Client.WatchAsync(Watched, await s.Client.GetWatchTokenAsync(Watched)).CountAsync().AsTask();
        });

        s.ReplaceAll(machine => machine.Wipe());

        Assert.Throws<LatticeWatchExpiredException>(() => s.Run(() => watch!));
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            await s.Connect().PutAsync("k/1", "new");
            Assert.Equal("new", (await s.Client.WatchAsync(Watched, start).FirstAsync()).Record!.Text);
        });
    }

    [Fact]
    public void A_client_continues_after_a_restore_to_before_a_split()
    {
        var s = new ClientScenario();
        s.Run(() => s.DelayAsync(20_000));
        NodeBackup backup = NodeBackup.Take(s.Cluster[1].Process!);
        s.Order((catalog, members) => ShardPlan.Split(catalog, 1, at: null, members, id: 1));
        s.Until(() => s.Cluster.Catalog.LastMove == 1);
        ReadOnlyMemory<byte> key = ClientScenario.Keys(100).First(key => s.Cluster.Catalog.GroupOf(SlotHash.SlotOf(key.Span)) == 3);
        s.Run(() => s.Client.PutAsync(key, key));

        s.ReplaceAll(backup.Restore);

        Assert.Throws<LatticeUnavailableException>(() => s.Run(() => s.Client.GetAsync(key)));
        s.Run(async () => Assert.Null(await s.Client.GetAsync(key)));
    }

    [Fact]
    public void A_watch_has_not_caught_up_until_it_has_followed_its_slots()
    {
        var s = new ClientScenario();
        ReadOnlyMemory<byte> key = "k/1"u8.ToArray();
        s.Run(() => s.DelayAsync(20_000));
        uint source = s.Cluster.Catalog.GroupOf(SlotHash.SlotOf(key.Span))!.Value;
        uint target = 3 - source;
        WatchToken? start = null;
        s.Run(async () => start = await s.Client.GetWatchTokenAsync(KeyRange.Key(key)));

        // The move stops between the switch and its end, which needs the catalog.
        s.Order((catalog, _) => ShardPlan.Merge(catalog, source, into: target, id: 1));
        s.Until(() => s.StateOf(target).Slots.Owns(SlotHash.SlotOf(key.Span)));
        s.Unavailable = SystemCatalog.Group;
        s.Cluster.WriteUntilDone(s.Clock, target, SystemRecordBatch.Write(key.ToArray(), key.ToArray()));
        s.Run(async () =>
        {
            ValueTask<Change> first = s.Client.WatchAsync(KeyRange.Key(key), start, WatchOptions.ReportProgress).FirstAsync();
            await s.DelayAsync(1_000);
            s.Unavailable = null;

            Assert.Equal(ChangeKind.Put, (await first).Kind);
        });
    }

    [Fact]
    public void A_jump_of_all_clocks_ends_no_token()
    {
        var s = new ClientScenario();
        s.Run(async () =>
        {
            WatchToken start = await s.Client.GetWatchTokenAsync(Watched);
            ulong revision = await s.Client.PutAsync("k/1", "1");
            s.Cluster.Machines.ToList().ForEach(machine => machine.Clock.Skew = TimeSpan.FromDays(1));
            await s.DelayAsync(10_000);

            Assert.Equal(revision, (await s.Client.WatchAsync(Watched, start).FirstAsync()).Revision);
        });
    }

    [Fact]
    public void A_watch_ends_when_the_cluster_is_restored_to_an_earlier_state()
    {
        var s = new ClientScenario();
        WatchToken? start = null;
        s.Run(async () => start = await s.Client.GetWatchTokenAsync(Watched));
        s.Run(() => s.DelayAsync(1_000));
        NodeBackup backup = NodeBackup.Take(s.Cluster[1].Process!);
        Task? watch = null;
        s.Run(async () =>
        {
            watch = s.Client.WatchAsync(Watched, start).CountAsync().AsTask();
            await s.Client.PutAsync("k/1", "lost");
        });

        s.ReplaceAll(backup.Restore);

        Assert.Throws<LatticeWatchExpiredException>(() => s.Run(() => watch!));
    }

    [Fact]
    public void A_token_is_rejected_for_other_keys_or_if_it_is_incomplete()
    {
        var s = new ClientScenario();
        s.Run(async () =>
        {
            WatchToken token = await s.Client.GetWatchTokenAsync(KeyRange.Key("k/1"));
            Assert.All(Enumerable.Range(0, token.ToString().Length), length =>
                Assert.False(WatchToken.TryParse(token.ToString()[..length], out _))
            );
            await Assert.ThrowsAsync<ArgumentException>(async () => await s.Client.WatchAsync(Watched, token).FirstAsync());
            await Assert.ThrowsAsync<ArgumentException>(async () =>
                await s.Client.WatchAsync(KeyRange.Key("other{k/1}"), token).FirstAsync()
            );
        });
    }

    [Fact]
    public void Scans_skip_system_records_and_clients_cannot_write_them()
    {
        var s = new ClientScenario();
        s.Run(async () =>
        {
            byte[] last = [0xFF, 0xFF, 0xFF];
            await s.Client.GetWatchTokenAsync(KeyRange.All);
            await s.Client.ExecuteAsync(
                new Command([], [Operation.PutWithLease(last, default, await s.Client.GrantLeaseAsync(TimeSpan.FromHours(1)))])
            );

            Assert.Equal(last, Assert.Single(await s.Client.ScanAsync().ToArrayAsync()).Key.ToArray());
            await Assert.ThrowsAsync<LatticeRequestException>(() => s.Client.DeleteAsync(SystemKeys.Topics));
        });
    }

    private static ChangeHistory HistoryOfTag(ClientScenario s) => s.StateOf(s.GroupOf("{a}")).SystemRecords.History;
}
