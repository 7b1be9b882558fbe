using System.Net;
using Etcdserverpb;

namespace Lattice.Etcd.Tests;

public sealed class EndpointTests(OneNode node) : IClassFixture<OneNode>
{
    private Connection Etcd => node.Etcd;

    [Fact]
    public async Task A_revision_is_sent_in_fragments_only_on_request()
    {
        await Task.WhenAll(Enumerable.Range(0, 2).Select(i => Etcd.PutAsync($"f/{i}", new string('x', 1_500_000))));
        var request = new WatchCreateRequest
        {
            Key = Bytes("f/"),
            RangeEnd = Bytes("f0"),
            PrevKv = true,
        };
        using var whole = await Etcd.WatchAsync(request);
        using var pieces = await Etcd.WatchAsync(new WatchCreateRequest(request) { Fragment = true });

        await Etcd.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = request.Key, RangeEnd = request.RangeEnd });

        Assert.True(await whole.ResponseStream.NextAsync() is { Fragment: false, Events.Count: 2 });
        Assert.True(await pieces.ResponseStream.NextAsync() is { Fragment: true, Events.Count: 1 });
        Assert.True(await pieces.ResponseStream.NextAsync() is { Fragment: false, Events.Count: 1 });
    }

    [Fact]
    public async Task A_lease_that_is_not_renewed_expires()
    {
        var request = new LeaseTimeToLiveRequest { ID = await Etcd.GrantAsync(seconds: 1) };

        await Eventually.HoldsAsync(
            async () => await Etcd.Leases.LeaseTimeToLiveAsync(request),
            lease => lease.TTL == -1,
            Deadline,
            "it expires"
        );
    }

    [Fact]
    public async Task A_waiter_whose_lease_ends_does_not_get_the_lock()
    {
        var locks = new V3Lockpb.Lock.LockClient(Etcd.Channel);
        await locks.LockAsync(new() { Name = Bytes("l"), Lease = await Etcd.GrantAsync() });
        long lease = await Etcd.GrantAsync();
        using var waiter = locks.LockAsync(new() { Name = Bytes("l"), Lease = lease });
        await Eventually.HoldsAsync(() => Etcd.GetAsync($"l/{lease:x}"), key => key is not null, Deadline, "the waiter has its key");

        await Etcd.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease });

        Assert.Equal("mutex: session is expired", await ErrorOfAsync(() => waiter.ResponseAsync));
    }

    [Fact]
    public async Task Requests_beyond_the_limits_are_rejected()
    {
        var wide = new TxnRequest { Compare = { Enumerable.Repeat(new Compare { Key = Bytes("k") }, 129) } };

        Assert.Equal("etcdserver: request is too large", await ErrorOfAsync(() => Etcd.PutAsync("k", new string('x', 1_600_000))));
        Assert.Equal("etcdserver: too many operations in txn request", await ErrorOfAsync(async () => await Etcd.Kv.TxnAsync(wide)));
    }

    [Theory]
    [InlineData("livez", "ok\n")]
    [InlineData("readyz?verbose&exclude=data_corruption", "[+]serializable_read ok\n[+]linearizable_read ok\nok\n")]
    [InlineData("health?serializable=true", """{"health":"true"}""")]
    [InlineData("version", """{"etcdserver":"3.5.24","etcdcluster":"3.5.0"}""")]
    public async Task Probes_are_answered_as_by_etcd(string path, string answer)
    {
        using var http = new HttpClient();
        await Eventually.HoldsAsync(
            async () => await (await http.GetAsync(new Uri($"{node.Etcd.Url}/{path}"))).Content.ReadAsStringAsync(),
            text => text == answer,
            Deadline,
            "the probe succeeds"
        );
    }

    [Theory]
    [InlineData("{")]
    [InlineData("[1]")]
    [InlineData("""{"compare":1}""")]
    [InlineData("""{"compare":[null]}""")]
    [InlineData("""{"compare":[{"key":"not base64"}]}""")]
    [InlineData("""{"compare":[{"key":"YQ==","target":"mod"}]}""")]
    [InlineData("""{"compare":[{"key":"YQ==","target":9}]}""")]
    [InlineData("""{"compare":[{"key":"YQ==","version":"99999999999999999999"}]}""")]
    public async Task Invalid_JSON_is_a_bad_request(string body) => Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(body));

    [Fact]
    public async Task A_web_page_cannot_use_the_gateway() => Assert.Equal(HttpStatusCode.Forbidden, await PostAsync("{}", origin: "null"));

    [Fact]
    public async Task A_full_key_space_accepts_puts_after_a_compaction_and_the_end_of_the_alarm()
    {
        const string NoSpace = "etcdserver: mvcc: database space exceeded";
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s => s with { Etcd = s.Etcd with { QuotaBytes = 1 << 20 } });
        (Connection etcd, string value) = (cluster[1], new string('x', 600_000));
        await etcd.PutAsync("k", value);

        Assert.Equal(NoSpace, await ErrorOfAsync(() => etcd.PutAsync("k", value)));
        long deleted = (await etcd.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("k") })).Header.Revision;
        await etcd.Kv.CompactAsync(new CompactionRequest { Revision = deleted });
        Assert.Equal(NoSpace, await ErrorOfAsync(() => etcd.PutAsync("k", "small")));
        AlarmMember alarm = Assert.Single((await etcd.Maintenance.AlarmAsync(new AlarmRequest())).Alarms);
        await etcd.Maintenance.AlarmAsync(new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, Alarm = alarm.Alarm });

        Assert.Equal(4, await etcd.PutAsync("k", value));
    }

    [Fact]
    public async Task Small_limits_of_the_cluster_only_limit_the_size_of_a_request()
    {
        await using EtcdCluster cluster = await EtcdCluster.StartAsync(1, s =>
            s with
            {
                Limits = s.Limits with { MaxKeyBytes = 32, MaxValueBytes = 1024, MaxTransactionOperations = 4 },
            }
        );

        long[] revisions = await Task.WhenAll(Enumerable.Range(1, 50).Select(i => cluster[1].PutAsync(new string('k', i * 50), "")));

        Assert.Equal(Enumerable.Range(2, 50), revisions.Select(revision => (int)revision).Order());
        Assert.Equal("etcdserver: request is too large", await ErrorOfAsync(() => cluster[1].PutAsync("k", new string('x', 4000))));
    }

    private async Task<HttpStatusCode> PostAsync(string body, string? origin = null)
    {
        using var http = new HttpClient { Timeout = Deadline };
        using var content = new StringContent(body);
        if (origin is not null)
        {
            http.DefaultRequestHeaders.Add("Origin", origin);
        }

        using HttpResponseMessage response = await http.PostAsync(new Uri($"{Etcd.Url}/v3/kv/txn"), content);
        return response.StatusCode;
    }
}
