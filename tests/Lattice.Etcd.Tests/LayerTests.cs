using System.Collections.Concurrent;
using System.Collections.Immutable;
using Lattice.Client;
using Lattice.Etcd.Hosting;
using Lattice.Etcd.Keys;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Protos;
using Lattice.Etcd.Services;
using Lattice.Etcd.Storage;
using Lattice.Grains;
using Lattice.Grains.Requests;
using Lattice.Node.Routing;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Requests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Lattice.Etcd.Tests;

/// <summary>Several layers on the records of one real node, with faults that are rare in a cluster.</summary>
public sealed class LayerTests : IAsyncLifetime
{
    private static readonly LayerOptions Usual = new(1L << 30, 0, Deadline);

    private EtcdCluster _cluster = null!;
    private LatticeClient _client = null!;

    public async Task InitializeAsync()
    {
        _cluster = await EtcdCluster.StartAsync(1, s => s with { Etcd = s.Etcd with { Address = "" } });
        _client = await _cluster.Nodes.ConnectAsync();
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Competing_sequencers_execute_each_write_once_although_commands_are_lost_and_late()
    {
        await using EtcdLayer a = Start(),
            b = Start();
        var late = new ConcurrentQueue<Func<Task>>();
        GroupOf(a).Intercept = GroupOf(b).Intercept = async write =>
        {
            await (Random.Shared.Next(3) == 0 && late.TryDequeue(out Func<Task>? old) ? old() : Task.CompletedTask);
            switch (Random.Shared.Next(6))
            {
                case 0:
                    late.Enqueue(write);
                    return (WriteStatus.Unknown, null);
                case 1:
                    await write();
                    return (WriteStatus.Unknown, null);
                default:
                    return await write();
            }
        };
        var written = new ConcurrentDictionary<long, string>();

        await Task.WhenAll(
            Enumerable
                .Range(0, 6)
                .Select(async writer =>
                {
                    for (int i = 0; i < 40; i++)
                    {
                        long revision = await PutAsync(writer % 2 == 0 ? a : b, "k", $"{writer}/{i}");
                        Assert.True(written.TryAdd(revision, $"{writer}/{i}"));
                        Assert.True((await GetAsync(writer % 2 == 0 ? b : a, "k"))!.ModRevision >= revision);
                    }
                })
        );

        await using EtcdLayer loaded = Start(leads: false);
        foreach (EtcdLayer layer in (EtcdLayer[])[a, b, loaded])
        {
            Assert.Equal(
                written.Select(w => (w.Key, w.Value)).Order(),
                (await ImageAsync(layer)).Versions.Select(v => (v.ModRevision, v.Value.ToStringUtf8()))
            );
        }
    }

    [Fact]
    public async Task A_write_is_invisible_before_its_commit_and_after_its_failure()
    {
        await using EtcdLayer layer = Start();
        await PutAsync(layer, "k", "old");
        using WatchSession watch = Watch(layer, new WatchCreateRequest { Key = Bytes("k") });
        var seen = new ConcurrentQueue<KeyValue?>();
        GroupOf(layer).Intercept = async _ =>
        {
            seen.Enqueue(await GetAsync(layer, "k"));
            return (WriteStatus.DiskFull, null);
        };

        Assert.Equal(Errors.NoSpace.Status.Detail, await ErrorOfAsync(() => PutAsync(layer, "k", "new")));

        Assert.Equal(Bytes("old"), seen.First()!.Value);
        Assert.Empty(watch.Take(notifiesIdle: false));
        GroupOf(layer).Intercept = write => write();
        Assert.Single((await ImageAsync(layer)).Versions);
    }

    [Fact]
    public async Task A_lease_lasts_for_its_time_to_live_after_each_renewal_on_any_sequencer()
    {
        var time = new SteppedTime();
        await using EtcdLayer a = Start(Usual with { Time = time }),
            b = Start(Usual with { Time = time }, leads: false);
        await a.ProposeAsync(
            new Proposal
            {
                Grant = new LeaseGrantRequest { ID = 7, TTL = 10 },
            },
            default
        );
        await PutAsync(a, "k", "", lease: 7);
        long last = await PutAsync(a, "l", "", lease: 7);
        GroupOf(b).Leads = true;

        // Each sequencer's own deadline passes while the other one renews the lease.
        foreach (EtcdLayer layer in (EtcdLayer[])[a, a, b, b, a, b, a])
        {
            time.Seconds += 9;
            Assert.Equal(10, (await layer.ProposeAsync(new Proposal { Renew = 7 }, default)).Lease.TTL);
        }

        GroupOf(b).Leads = false;
        await Eventually.HoldsAsync(
            () =>
            {
                time.Seconds += 10;
                return GetAsync(b, "k");
            },
            key => key is null,
            Deadline,
            "the lease expires"
        );
        Assert.Null(await GetAsync(b, "l"));
        Assert.Equal(last + 1, b.Space.State.Revision);
    }

    [Fact]
    public async Task Checkpoints_bound_the_journal_and_keep_history_and_leases()
    {
        LayerOptions options = Usual with { KeepRevisions = 20, CheckpointSlack = 10_000, DeletionDelay = TimeSpan.Zero };
        await using EtcdLayer a = Start(options),
            b = Start(options),
            follower = Start(leads: false);
        await a.ProposeAsync(
            new Proposal
            {
                Grant = new LeaseGrantRequest { ID = 7, TTL = 3600 },
            },
            default
        );
        await PutAsync(a, "leased", "", lease: 7);
        for (int i = 0; i < 300; i++)
        {
            // The changes of the sequencer interrupt some images.
            EtcdLayer layer = i / 7 % 2 == 0 ? a : b;
            await PutAsync(layer, $"k{i % 17}", new string('x', 50_000 + i));
            await new KvService(layer).DeleteAsync(new DeleteRangeRequest { Key = Bytes($"k{i % 50}") }, Call.Authorized);
        }

        GroupOf(b).Leads = false;
        await Eventually.HoldsAsync(
            async () =>
            {
                await a.ProposeAsync(new Proposal { Renew = 7 }, default);
                return await JournalBytesAsync();
            },
            bytes => bytes < 6_000_000,
            Deadline,
            "it shrinks"
        );
        await using EtcdLayer loaded = Start(leads: false);
        StoreImage expected = await ImageAsync(a);
        foreach (EtcdLayer layer in (EtcdLayer[])[b, follower, loaded])
        {
            StoreImage image = await ImageAsync(layer);
            Assert.Equal(expected.State, image.State);
            Assert.Equal(expected.Leases, image.Leases);
            Assert.Equal(expected.Versions.OrderBy(v => v.ModRevision), image.Versions.OrderBy(v => v.ModRevision));
            Assert.Equal(a.Space.Store.Index.Changes, layer.Space.Store.Index.Changes);
            Assert.Equal(a.Space.Store.Bytes, layer.Space.Store.Bytes);
            Assert.Single(layer.Space.Store.Index.KeysOf(7));
        }
    }

    [Fact]
    public async Task A_node_discards_a_history_that_the_cluster_has_abandoned()
    {
        await using EtcdLayer layer = Start();
        await PutAsync(layer, "k", "kept");
        LatticeRecord head = (await _client.GetAsync("{etcd}/head"))!;
        await PutAsync(layer, "k", "abandoned");
        using WatchSession watch = Watch(layer, new WatchCreateRequest { Key = Bytes("k") });

        await OverwriteAsync(layer, Bytes("{etcd}/head").Memory, head.Value);

        Assert.Equal(Bytes("kept"), (await GetAsync(layer, "k"))!.Value);
        Assert.Throws<Grpc.Core.RpcException>(() => watch.Take(notifiesIdle: false));
        Assert.Equal(3, await PutAsync(layer, "k", "new"));
    }

    [Fact]
    public async Task A_changed_record_is_reported_instead_of_served()
    {
        await using EtcdLayer writer = Start();
        await PutAsync(writer, "k", "v");
        ReadOnlyMemory<byte> key = RecordChain.Log.KeyOf(0);
        await OverwriteAsync(writer, key, (await _client.GetAsync(key))!.Value[..^1]);

        await using EtcdLayer reader = Start(leads: false);

        Assert.Equal("etcdserver: corrupt cluster", await ErrorOfAsync(() => GetAsync(reader, "k")));
        Assert.Contains("{etcd}/log/", reader.Space.Damage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_neither_see_nor_change_the_journal()
    {
        await using EtcdLayer layer = Start();
        await PutAsync(layer, "k", "v");
        await _client.PutAsync("{etcd}/own", "an ordinary key");

        Assert.Equal(["an ordinary key"], await _client.ScanAsync().Select(found => found.Record.Text).ToListAsync());
        await Assert.ThrowsAsync<LatticeRequestException>(() => _client.DeleteAsync("{etcd}/head"));

        // As a client that does not check.
        ShardRouter router = _cluster.Nodes[1].Services.GetRequiredService<ShardRouter>();
        Command[] commands =
        [
            new([], [Operation.Delete("{etcd}/head"u8.ToArray())]),
            new([], [Operation.Put(SystemKeys.Barrier, "for ever"u8.ToArray())]) { Step = TransactionStep.Execute },
        ];
        foreach (Command command in commands)
        {
            ShardReply reply = await router.WriteAsync(
                _cluster.Group,
                new ShardRequest { Payload = WriteBatch.Encode([command]), TimeoutMs = 10_000 }
            );
            Assert.Contains("is reserved", reply.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("range")]
    [InlineData("put")]
    [InlineData("checkpoint")]
    [InlineData("scrub")]
    public async Task A_flipped_bit_stops_the_node_and_reaches_neither_clients_nor_the_journal(string use)
    {
        await using EtcdLayer layer = Start(Usual with { KeepRevisions = 2, CheckpointSlack = 10_000, DeletionDelay = TimeSpan.Zero });
        await PutAsync(layer, "account", "100");
        Assert.True(layer.FlipBit());

        await Eventually.HoldsAsync(
            async () =>
            {
                Task used = use switch
                {
                    "range" => new EtcdCalls(layer).ReadAsync(new EtcdRead("account"u8.ToArray(), [], 0)),
                    "put" => new KvService(layer).PutAsync(new PutRequest { Key = Bytes("account"), IgnoreValue = true }, Call.Authorized),
                    "checkpoint" => PutAsync(layer, "other", new string('x', 20_000)),
                    _ => layer.VerifyAsync(),
                };
                await used.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                return GroupOf(layer).Finding;
            },
            finding => finding is not null,
            Deadline,
            "the node halts"
        );

        await using EtcdLayer loaded = Start(leads: false);
        Assert.Equal(Bytes("100"), (await GetAsync(loaded, "account"))!.Value);
    }

    [Fact]
    public async Task A_node_without_a_majority_saves_what_its_replica_has()
    {
        await using EtcdLayer writer = Start();
        await PutAsync(writer, "k", "v");
        await using var alone = new EtcdLayer(
            new FaultyGroup(RealGroup()) { Leads = false, HasMajority = false },
            Usual,
            NullLogger.Instance
        );

        await alone.Space.CatchUpLocallyAsync(default);

        Assert.Equal(Bytes("v"), Assert.Single((await alone.Space.CaptureAsync(default)).Versions).Value);
    }

    [Fact]
    public async Task Revisions_do_not_repeat_after_a_restore_and_watchers_of_abandoned_ones_have_to_list_again()
    {
        await _client.Etcd.PutAsync("k", "kept"u8.ToArray());
        byte[] backup = await _cluster.Nodes.BackUpAsync();
        long abandoned = await _client.Etcd.PutAsync("k", "abandoned"u8.ToArray());

        await _cluster.Nodes.RestoreAsync(backup);
        await using EtcdLayer layer = Start();

        Assert.Equal(Bytes("kept"), (await GetAsync(layer, "k"))!.Value);
        Assert.InRange(await PutAsync(layer, "k", "new"), abandoned + 1, 1L << 53);
        using WatchSession watch = Watch(layer, new WatchCreateRequest { Key = Bytes("k"), StartRevision = abandoned + 1 });
        Assert.NotEqual(0, Assert.Single(watch.Take(notifiesIdle: false)).CompactRevision);
        using WatchSession kept = Watch(layer, new WatchCreateRequest { Key = Bytes("k"), StartRevision = abandoned - 1 });
        Assert.Equal([Bytes("kept"), Bytes("new")], kept.Take(notifiesIdle: false).SelectMany(r => r.Events).Select(e => e.Kv.Value));
        await using EtcdLayer loaded = Start(leads: false);
        Assert.Equal((await ImageAsync(layer)).Versions, (await ImageAsync(loaded)).Versions);
    }

    [Fact]
    public async Task Revisions_do_not_repeat_after_the_restore_of_a_backup_from_before_the_first_key()
    {
        await Eventually.HoldsAsync(() => _cluster.Nodes[1].Host.HistoryId != 0, Deadline, "the cluster has a history");
        byte[] backup = await _cluster.Nodes.BackUpAsync();
        long abandoned = await _client.Etcd.PutAsync("k", "abandoned"u8.ToArray());

        await _cluster.Nodes.RestoreAsync(backup);
        await using EtcdLayer layer = Start();

        Assert.InRange(await PutAsync(layer, "k", "new"), abandoned + 1, 1L << 53);
    }

    [Fact]
    public async Task Revisions_do_not_repeat_after_a_restore_of_a_group_that_had_a_learner()
    {
        await using (EtcdLayer before = StartWithLearner(voter: 11))
        {
            await PutAsync(before, "k", "kept");
        }

        await using EtcdLayer restored = StartWithLearner(voter: 12);

        Assert.InRange(await PutAsync(restored, "k", "new"), 1 << 20, 1L << 53);

        EtcdLayer StartWithLearner(ulong voter)
        {
            var members = new Core.Consensus.Configuration
            {
                Voters = [1],
                Learners = [2],
                Incarnations = ImmutableSortedDictionary<int, ulong>.Empty.Add(1, voter).Add(2, 21),
            };
            var group = new FaultyGroup(RealGroup()) { Leads = true, Incarnations = EtcdGroup.IncarnationsOf(members) };
            return new EtcdLayer(group, Usual, NullLogger.Instance);
        }
    }

    [Fact]
    public async Task Revisions_do_not_repeat_after_a_restore_if_the_leader_lost_its_replica_during_a_write()
    {
        var leaving = new FaultyGroup(RealGroup()) { Leads = true, Incarnations = [11] };
        await using (var before = new EtcdLayer(leaving, Usual, NullLogger.Instance))
        {
            await PutAsync(before, "k", "first");
            leaving.Incarnations = [];
            await PutAsync(before, "k", "kept");
        }

        var group = new FaultyGroup(RealGroup()) { Leads = true, Incarnations = [12] };
        await using var restored = new EtcdLayer(group, Usual, NullLogger.Instance);

        Assert.InRange(await PutAsync(restored, "k", "new"), 1 << 20, 1L << 53);
    }

    [Fact]
    public async Task Revisions_do_not_repeat_after_a_forced_election()
    {
        await using (EtcdLayer before = Start())
        {
            await PutAsync(before, "k", "kept");
        }

        await using var forced = new EtcdLayer(new FaultyGroup(RealGroup()) { Leads = true, History = 7 }, Usual, NullLogger.Instance);

        Assert.InRange(await PutAsync(forced, "k", "new"), 1 << 20, 1L << 53);
    }

    [Fact]
    public async Task The_client_compacts_without_the_endpoint()
    {
        long first = await _client.Etcd.PutAsync("k", "1"u8.ToArray());
        await _client.Etcd.PutAsync("k", "2"u8.ToArray());

        await _client.Etcd.CompactAsync();
        await _client.Etcd.CompactAsync(first);

        await using EtcdLayer loaded = Start(leads: false);
        Assert.Equal(Bytes("2"), Assert.Single((await ImageAsync(loaded)).Versions).Value);
    }

    [Fact]
    public async Task A_paused_stream_gets_every_event_once_and_then_the_progress()
    {
        await using EtcdLayer layer = Start();
        await PutAsync(layer, "other", "");

        // Together, they exceed what a stream buffers and what it reads in one turn.
        using WatchSession watch = Watch(layer, [.. Enumerable.Repeat(new WatchCreateRequest { Key = Bytes("k") }, 100)]);
        long[] revisions = await Task.WhenAll(Enumerable.Range(0, 3000).Select(_ => PutAsync(layer, "k", new string('x', 500))));
        watch.RequestProgress();
        var responses = new List<WatchResponse>();
        while (responses is not [.., { WatchId: -1 }])
        {
            responses.AddRange(watch.Take(notifiesIdle: false));
        }

        Assert.All(Enumerable.Range(0, 100), id =>
            Assert.True(
                responses
                    .Where(r => r.WatchId == id)
                    .SelectMany(r => r.Events)
                    .Select(e => e.Kv.ModRevision)
                    .SequenceEqual(revisions.Order())
            )
        );
        Assert.Equal(revisions.Max(), responses[^1].Header.Revision);
    }

    [Fact]
    public async Task History_is_compacted_when_it_has_the_age_of_the_setting()
    {
        var time = new ManualTime();
        await using EtcdLayer layer = Start(Usual with { KeepTime = TimeSpan.FromMinutes(10), Time = time });
        await PutAsync(layer, "k", "");
        long old = await PutAsync(layer, "k", "");

        time.Pass(TimeSpan.FromMinutes(1));
        await PutAsync(layer, "k", "");
        time.Pass(TimeSpan.FromMinutes(9));
        await PutAsync(layer, "k", "");
        Assert.Equal(-1, layer.Space.State.Compacted);
        time.Pass(TimeSpan.FromMinutes(1));
        await PutAsync(layer, "k", "");

        Assert.Equal(old, layer.Space.State.Compacted);
    }

    [Fact]
    public async Task The_limits_of_a_request_are_settings()
    {
        await using EtcdLayer layer = Start(Usual with { MaxOperations = 1000, MaxRequestBytes = 3 << 20 });
        var puts = new TxnRequest();
        puts.Success.AddRange(Enumerable.Range(0, 1000).Select(n => new RequestOp { RequestPut = new PutRequest { Key = Bytes($"{n}") } }));

        await new KvService(layer).TxnAsync(puts, Call.Authorized);
        await PutAsync(layer, "k", new string('x', (3 << 20) - 100));

        puts.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = Bytes("k") } });
        Assert.Equal(
            Errors.TooManyOperations.Status.Detail,
            await ErrorOfAsync(() => new KvService(layer).TxnAsync(puts, Call.Authorized))
        );
        Assert.Equal(Errors.RequestTooLarge.Status.Detail, await ErrorOfAsync(() => PutAsync(layer, "k", new string('x', 3 << 20))));
    }

    [Fact]
    public async Task Users_survive_a_checkpoint_and_a_write_that_older_ones_have_authorized_is_rejected()
    {
        await using EtcdLayer layer = Start(Usual with { KeepRevisions = 2, CheckpointSlack = 1000, DeletionDelay = TimeSpan.Zero });
        var state = new AuthState
        {
            Enabled = true,
            Revision = 2,
            Users = { new StoredUser { Name = "root" } },
        };
        await layer.ProposeAsync(new Proposal { Auth = state, AuthRevision = 1 }, default);
        var stale = new Proposal
        {
            Operation = new RequestOp { RequestPut = new PutRequest { Key = Bytes("k") } },
            AuthRevision = 1,
        };

        Assert.Equal(Errors.OldAuthRevision.Status.Detail, await ErrorOfAsync(() => layer.ProposeAsync(stale, default)));
        await Eventually.HoldsAsync(
            async () => await PutAsync(layer, "k", "") > 0 ? await _client.GetAsync("{etcd}/log/0000000000000000") : null,
            first => first is null,
            Deadline,
            "a checkpoint replaces the first entry"
        );
        await using var loaded = new EtcdLayer(new FaultyGroup(layer.Group) { Leads = false }, Usual, NullLogger.Instance);
        await loaded.Barrier.PassAsync(default);
        Assert.Equal(state, loaded.Space.Users!.State);
    }

    [Fact]
    public async Task A_compaction_takes_no_event_from_a_current_watcher()
    {
        await using EtcdLayer layer = Start();
        await PutAsync(layer, "k", "");
        using WatchSession watch = Watch(
            layer,
            new WatchCreateRequest { Key = Bytes("k") },
            new WatchCreateRequest { Key = Bytes("k"), StartRevision = 4 },
            new WatchCreateRequest { Key = Bytes("idle"), ProgressNotify = true }
        );

        await PutAsync(layer, "k", "");
        await layer.ProposeAsync(new Proposal { Compact = await PutAsync(layer, "k", "") }, default);

        Assert.Equal(
            [(0, 2, 4), (1, 1, 4), (2, 0, 4)],
            watch.Take(notifiesIdle: true).Select(r => (r.WatchId, r.Events.Count, r.Header.Revision))
        );
    }

    private static FaultyGroup GroupOf(EtcdLayer layer) => (FaultyGroup)layer.Group;

    private static WatchSession Watch(EtcdLayer layer, params WatchCreateRequest[] requests)
    {
        var session = new WatchSession(layer.Space, layer.Header);
        Assert.All(requests, request => Assert.False(session.Create(request).Canceled));
        return session;
    }

    private static async Task<long> PutAsync(EtcdLayer layer, string key, string value, long lease = 0) => (
            await new KvService(layer).PutAsync(
                new PutRequest
                {
                    Key = Bytes(key),
                    Value = Bytes(value),
                    Lease = lease,
                },
                Call.Authorized
            )
        ).Header.Revision;

    private static async Task<KeyValue?> GetAsync(EtcdLayer layer, string key) =>
        (await new KvService(layer).RangeAsync(new RangeRequest { Key = Bytes(key) }, Call.Authorized)).Kvs.SingleOrDefault();

    private static async Task<StoreImage> ImageAsync(EtcdLayer layer)
    {
        await layer.Barrier.PassAsync(default);
        return await layer.Space.CaptureAsync(default);
    }

    private static async Task OverwriteAsync(EtcdLayer layer, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value) =>
        Assert.Equal(WriteStatus.Executed, (await layer.Group.WriteAsync(new Command([], [Operation.Put(key, value)]), Deadline)).Status);

    /// <summary>Sums all records that the journal has ever had.</summary>
    private async Task<int> JournalBytesAsync()
    {
        Head head = Head.Parser.ParseFrom((await _client.GetAsync("{etcd}/head"))!.Value.Span);
        IEnumerable<ReadOnlyMemory<byte>> keys = Enumerable
            .Range(0, (int)head.Log.End)
            .Select(i => RecordChain.Log.KeyOf(i))
            .Concat(Enumerable.Range(0, (int)head.Images.End).Select(i => RecordChain.Images.KeyOf(i)));
        return (await Task.WhenAll(keys.Select(key => _client.GetAsync(key)))).Sum(record => record?.Value.Length ?? 0);
    }

    private EtcdGroup RealGroup() => ActivatorUtilities.CreateInstance<EtcdGroup>(_cluster.Nodes[1].Services);

    private EtcdLayer Start(LayerOptions? options = null, bool leads = true) =>
        new(new FaultyGroup(RealGroup()) { Leads = leads }, options ?? Usual, NullLogger.Instance);

    private sealed class SteppedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
