using System.Collections.Concurrent;
using Lattice.Client;
using Lattice.Etcd.Mvcc;
using Lattice.Etcd.Protos;
using Lattice.Etcd.Services;
using Lattice.Etcd.Storage;
using Lattice.Etcd.Watches;
using Lattice.Grains.Requests;
using Lattice.Silo.Etcd;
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
            await new KvService(layer).DeleteAsync(new DeleteRangeRequest { Key = Bytes($"k{i % 50}") }, default);
        }

        GroupOf(b).Leads = false;
        await Eventually.HoldsAsync(
            async () =>
            {
                await a.ProposeAsync(new Proposal { Renew = 7 }, default);
                return (await RecordsAsync()).Sum(r => r.Record.Value.Length);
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

        await _client.PutAsync(Bytes("{etcd}/head").Memory, head.Value);

        Assert.Equal(Bytes("kept"), (await GetAsync(layer, "k"))!.Value);
        Assert.Throws<Grpc.Core.RpcException>(() => watch.Take(notifiesIdle: false));
        Assert.Equal(3, await PutAsync(layer, "k", "new"));
    }

    [Fact]
    public async Task A_changed_record_is_reported_instead_of_served()
    {
        await using EtcdLayer writer = Start();
        await PutAsync(writer, "k", "v");
        ScannedRecord last = (await RecordsAsync())[^1];
        await _client.PutAsync(last.Key, last.Record.Value[..^1]);

        await using EtcdLayer reader = Start(leads: false);

        Assert.Equal("etcdserver: corrupt cluster", await ErrorOfAsync(() => GetAsync(reader, "k")));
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
                default
            )
        ).Header.Revision;

    private static async Task<KeyValue?> GetAsync(EtcdLayer layer, string key) =>
        (await new KvService(layer).RangeAsync(new RangeRequest { Key = Bytes(key) }, default)).Kvs.SingleOrDefault();

    private static async Task<StoreImage> ImageAsync(EtcdLayer layer)
    {
        await layer.Barrier.PassAsync(default);
        return await layer.Space.CaptureAsync(default);
    }

    private async Task<List<ScannedRecord>> RecordsAsync() => await _client.ScanPrefixAsync(Journal.Prefix).ToListAsync();

    private EtcdLayer Start(LayerOptions? options = null, bool leads = true) =>
        new(
            new FaultyGroup(ActivatorUtilities.CreateInstance<EtcdGroup>(_cluster.Nodes[1].Services)) { Leads = leads },
            options ?? Usual,
            NullLogger.Instance
        );

    private sealed class SteppedTime : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
