using System.Text.RegularExpressions;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;

namespace Lattice.Etcd.Tests;

/// <summary>Lattice and a real etcd get the same requests, and have to give the same answers.</summary>
[Full(Part.Etcd)]
[Promise]
public sealed partial class ComparisonTests
{
    private static readonly int Seed = int.Parse(Environment.GetEnvironmentVariable("LATTICE_ETCD_SEED") ?? "2", provider: null);
    private static readonly int Requests = int.Parse(Environment.GetEnvironmentVariable("LATTICE_ETCD_REQUESTS") ?? "2000", provider: null);

    [Fact]
    public async Task Random_requests_have_the_same_responses_and_events()
    {
        using var real = new RealEtcd();
        await real.StartAsync();
        await using EtcdCluster cluster = await EtcdCluster.StartAsync();
        (Connection etcd, Connection lattice) = (real.Connection, cluster[1]);
        var everything = new WatchCreateRequest
        {
            Key = Bytes("\0"),
            RangeEnd = Bytes("\0"),
            PrevKv = true,
        };
        using var expected = await etcd.WatchAsync(everything);
        using var actual = await lattice.WatchAsync(everything);
        var requests = new RandomRequests(new Random(Seed));
        for (int i = 0; i < Requests; i++)
        {
            IMessage request = requests.Next();
            string[] answers = await Task.WhenAll(AnswerAsync(etcd, request), AnswerAsync(lattice, request));
            AssertSame($"{i}: {request.Descriptor.Name} {request}", answers[0], answers[1]);
            if ((await lattice.GetAllAsync()).Header.Revision > requests.Revision)
            {
                requests.Revision++;
                AssertSame($"{i}: events of {request}", await expected.ResponseStream.NextAsync(), await actual.ResponseStream.NextAsync());
            }
        }

        await cluster.Nodes.StopAsync(1);
        await cluster.Nodes.StartAsync(1);
        using var restarted = new Connection(lattice.Url);
        for (long revision = requests.Revision; revision > requests.Revision - 50; revision--)
        {
            var range = new RangeRequest
            {
                Key = Bytes("\0"),
                RangeEnd = Bytes("\0"),
                Revision = revision,
            };
            AssertSame($"after a restart: {range}", await AnswerAsync(etcd, range), await AnswerAsync(restarted, range));
        }
    }

    [Fact]
    public async Task The_JSON_gateway_sends_the_same_text()
    {
        using var real = new RealEtcd();
        await real.StartAsync();
        await using EtcdCluster cluster = await EtcdCluster.StartAsync();
        using var http = new HttpClient { Timeout = Deadline };
        var requests = new RandomRequests(new Random(Seed));

        // Path, body, and lines of the response to compare.
        (string, string, int)[] calls =
        [
            ("kv/put", """{"key":"YQ==","value":"+/8=","unknown":1,"lease":null}""", 1),
            ("kv/put", """{"key":"YQ==","value":"Mg==","prev_kv":true}""", 1),
            ("kv/range", """{"key":"YQ==","revision":99}""", 1),
            ("kv/range", "", 1),
            ("lease/grant", """{"ID":7,"TTL":"3600"}""", 1),
            ("lease/grant", """{"ID":7,"TTL":3600}""", 1),
            ("lease/keepalive", """{"ID":7}{"ID":8}""", 3),
            ("lease/leases", "{}", 1),
            ("kv/lease/timetolive", """{"ID":8}""", 1),
            ("kv/deleterange", """{"key":"YQ==","prev_kv":true}""", 1),
            ("watch", """{"create_request":{"key":"YQ==","start_revision":1,"prev_kv":true}}""", 2),
            ("watch", """{"create_request":{"key":"YQ==","start_revision":1,"filters":["NOPUT"],"watch_id":5}}""", 2),
            ("watch", """{"create_request":{"key":"Yg==","range_end":"YQ=="}}""", 1),
            ("watch", """{"create_request":{"key":"YQ==","watch_id":5}}{"create_request":{"key":"YQ==","watch_id":5}}""", 2),
            ("watch", """{"create_request":{"key":"YQ=="}}{"cancel_request":{}}""", 2),
            ("watch", """{"create_request":{"key":"YQ=="}}{"progress_request":{}}""", 2),
            ("kv/compaction", """{"revision":3}""", 1),
            ("watch", """{"create_request":{"key":"YQ==","start_revision":2}}""", 2),
            ("lock/lock", """{"name":"bA==","lease":7}""", 1),
            ("lock/unlock", """{"key":"bC83"}""", 1),
            ("election/leader", """{"name":"ZQ=="}""", 1),
            ("election/campaign", """{"name":"ZQ==","lease":7,"value":"MQ=="}""", 1),
            ("election/proclaim", """{"leader":{"name":"ZQ==","key":"ZS83","rev":7,"lease":7},"value":"Mg=="}""", 1),
            ("election/proclaim", """{"leader":{"name":"ZQ==","key":"ZS83","rev":6,"lease":7},"value":"Mw=="}""", 1),
            ("election/leader", """{"name":"ZQ=="}""", 1),
            ("election/resign", """{"leader":{"name":"ZQ==","key":"ZS83","rev":7,"lease":7}}""", 1),
            ("lease/revoke", """{"ID":7}""", 1),
            ("lease/revoke", """{"ID":7}""", 1),
            ("auth/authenticate", """{"name":"a","password":"b"}""", 1),
            ("maintenance/defragment", "{}", 1),
            .. Enumerable.Range(0, 300).Select(_ => requests.Next()).OfType<TxnRequest>().Select(txn => ("kv/txn", txn.ToString(), 1)),
        ];
        var answers = new List<(string Call, string Etcd, string Lattice)>();
        foreach ((string path, string body, int lines) in calls)
        {
            answers.Add(($"{path} {body}", await PostAsync(real.Connection), await PostAsync(cluster[1])));

            async Task<string> PostAsync(Connection to)
            {
                using var request = new HttpRequestMessage(HttpMethod.Post, $"{to.Url}/v3/{path}") { Content = new StringContent(body) };
                using HttpResponseMessage response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

                // Without this header, nginx would keep the events of a watch in its buffers.
                Assert.True(to == real.Connection || path != "watch" || response.Headers.Contains("X-Accel-Buffering"));
                using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
                string text = $"{(int)response.StatusCode} {response.Content.Headers.ContentType}";
                for (int i = 0; i < lines; i++)
                {
                    text += $" {await reader.ReadLineAsync().WaitAsync(Deadline)}";
                }

                return text;
            }
        }

        Assert.All(answers, answer => AssertSame(answer.Call, answer.Etcd, answer.Lattice));
    }

    [Fact]
    public async Task Etcd_restores_a_snapshot_with_history_and_leases()
    {
        using var folder = new TestFolder();
        using var real = new RealEtcd();
        await using EtcdCluster cluster = await EtcdCluster.StartAsync();
        Connection lattice = cluster[1];
        long lease = await lattice.GrantAsync();

        // Enough for a tree of three levels.
        await Task.WhenAll(Enumerable.Range(0, 500).Select(i => lattice.PutAsync($"k{i % 400}", new string('x', i * 80), i % 2 * lease)));
        var delete = new DeleteRangeRequest { Key = Bytes("k10"), RangeEnd = Bytes("k12") };
        long compacted = (await lattice.Kv.DeleteRangeAsync(delete)).Header.Revision;
        await lattice.Kv.CompactAsync(new CompactionRequest { Revision = compacted });
        await lattice.PutAsync("k10", "again");
        await lattice.Kv.DeleteRangeAsync(new DeleteRangeRequest { Key = Bytes("k2") });

        await Tool.EtcdctlAsync(lattice.Url, $"snapshot save {folder.File("db")}");
        await Tool.EtcdctlAsync(lattice.Url, $"snapshot status {folder.File("db")}");
        await real.StartAsync(folder.File("db"));

        Assert.Equal((await lattice.GetAllAsync(compacted)).Kvs, (await real.Connection.GetAllAsync(compacted)).Kvs);
        var keys = new RangeRequest
        {
            Key = Bytes("k"),
            RangeEnd = Bytes("l"),
            KeysOnly = true,
        };
        foreach (
            IMessage request in (IMessage[])
                [keys, new RangeRequest(keys) { Revision = compacted - 1 }, new LeaseRevokeRequest { ID = lease }, keys]
        )
        {
            AssertSame($"{request}", await AnswerAsync(real.Connection, request), await AnswerAsync(lattice, request));
        }
    }

    internal static void AssertSame(string what, object etcd, object lattice)
    {
        (string expected, string actual) = (Identity().Replace($"{etcd}", "${name}"), Identity().Replace($"{lattice}", "${name}"));
        Assert.True(expected == actual, $"{what}\netcd:    {expected}\nLattice: {actual}");
    }

    private static async Task<string> AnswerAsync(Connection to, IMessage request)
    {
        try
        {
            object response = request switch
            {
                PutRequest put => await to.Kv.PutAsync(put),
                RangeRequest range => await to.Kv.RangeAsync(range),
                DeleteRangeRequest delete => await to.Kv.DeleteRangeAsync(delete),
                TxnRequest txn => await to.Kv.TxnAsync(txn),
                CompactionRequest compaction => await to.Kv.CompactAsync(compaction),
                LeaseGrantRequest grant => await to.Leases.LeaseGrantAsync(grant),
                LeaseRevokeRequest revoke => await to.Leases.LeaseRevokeAsync(revoke),
                _ => await to.Leases.LeaseTimeToLiveAsync((LeaseTimeToLiveRequest)request),
            };
            return response is LeaseTimeToLiveResponse { TTL: > 0 } lease
                ? $"{lease.Header} {lease.ID} {lease.GrantedTTL} {string.Join(' ', lease.Keys.Select(key => key.ToBase64()).Order())}"
                : $"{response}";
        }
        catch (RpcException e)
        {
            return $"{e.StatusCode} {e.Status.Detail}";
        }
    }

    [GeneratedRegex("\"(?<name>cluster_?id|member_?id|raft_?term)\": ?\"\\d+\"", RegexOptions.IgnoreCase | RegexOptions.NonBacktracking)]
    private static partial Regex Identity();
}
