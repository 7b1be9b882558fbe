using System.Net;
using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Kubernetes;

namespace Lattice.EndToEnd.Tests.Etcd;

/// <summary>A real <c>kube-apiserver</c> stores its objects in Lattice.</summary>
[Full(Part.Etcd)]
public sealed class KubernetesTests
{
    private const string Maps = "api/v1/namespaces/default/configmaps";

    private static readonly string[] Lists = [Maps, "api/v1/namespaces", "apis/scheduling.k8s.io/v1/priorityclasses"];

    [Fact]
    public async Task A_streaming_list_has_all_objects_and_continues_through_a_failover()
    {
        using var nodes = new EtcdNodes();
        nodes.Cluster.WaitUntilHealthy();
        using var server = new ApiServer(nodes);
        using HttpClient api = server.Connect();
        await CreateAsync(server, api, "first");

        using StreamReader events = await WatchAsync(
            api,
            "sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
        );
        JsonNode first = await NextAsync(events, "ADDED");
        Assert.Equal("first", (string?)first["metadata"]!["name"]);
        Assert.Contains("initial-events-end", (await NextAsync(events, "BOOKMARK")).ToJsonString(), StringComparison.Ordinal);

        nodes.Cluster.KillLeader();
        await CreateAsync(server, api, "second");
        Assert.Equal("second", (string?)(await NextAsync(events, "ADDED"))["metadata"]!["name"]);

        await AssertUpdatesOnceAsync(api, first);
        Assert.Equal(2, (await api.GetFromJsonAsync<JsonNode>(Maps))!["items"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_server_moves_from_etcd_to_a_cluster_with_tokens_and_TLS_and_its_objects_keep_their_versions()
    {
        using var files = new SecurityFiles();
        JsonNode[] before = await FillEtcdAsync(files.PathOf("etcd"), files.PathOf("snapshot.db"));
        using var nodes = new EtcdNodes(extra: files.TokensAndTls, prepare: files.CreateOperatorToken);
        nodes.Cluster.WaitUntilHealthy();
        nodes.Cluster.Run("token", "create", "kubernetes", "--role", "write", "--certificate", "client").AssertSucceeded();

        nodes.Cluster.Run("etcd", "import", files.PathOf("snapshot.db")).AssertSucceeded();
        using var server = new ApiServer(
            $"--etcd-servers={string.Join(',', nodes.Addresses.Values.Select(address => $"https://{address}"))}",
            $"--etcd-cafile={files.PathOf("ca.pem")}",
            $"--etcd-certfile={files.PathOf("client.pem")}",
            $"--etcd-keyfile={files.PathOf("client.key")}"
        );
        using HttpClient api = server.Connect();
        await RepeatAsync(server, () => api.GetAsync(new Uri("readyz", UriKind.Relative)), "the server is ready");

        Assert.Equal(before.Select(item => item.ToJsonString()), (await ListAsync(api)).Select(item => item.ToJsonString()));
        string? version = (string?)(await api.GetFromJsonAsync<JsonNode>(Maps))!["metadata"]!["resourceVersion"];
        using StreamReader events = await WatchAsync(api, $"resourceVersion={version}");
        nodes.Cluster.KillLeader();
        await CreateAsync(server, api, "after");
        Assert.Equal("after", (string?)(await NextAsync(events, "ADDED"))["metadata"]!["name"]);
        await AssertUpdatesOnceAsync(api, before[0]);
        Assert.Equal("map-0", (string?)(await NextAsync(events, "MODIFIED"))["metadata"]!["name"]);
    }

    /// <summary>Returns the objects of a server on a real etcd, whose snapshot is saved after the server has stopped.</summary>
    private static async Task<JsonNode[]> FillEtcdAsync(string data, string snapshot)
    {
        (string url, string peer) = ($"http://127.0.0.1:{Ports.Free()}", $"http://127.0.0.1:{Ports.Free()}");
        string options = $"--listen-client-urls={url} --advertise-client-urls={url} --listen-peer-urls={peer} --unsafe-no-fsync";
        using NodeProcess etcd = NodeProcess.OfProgram("etcd", [$"--data-dir={data}", .. options.Split(' ')]);
        JsonNode[] objects;
        using (var server = new ApiServer($"--etcd-servers={url}"))
        {
            using HttpClient api = server.Connect();
            await RepeatAsync(server, () => api.GetAsync(new Uri("readyz", UriKind.Relative)), "the server is ready");
            await Assert.AllAsync(Enumerable.Range(0, 50), n => CreateAsync(server, api, $"map-{n}"));
            objects = await ListAsync(api);
        }

        ProcessResult.OfTool("etcdctl", $"--endpoints={url}", "snapshot", "save", snapshot).AssertSucceeded();
        return objects;
    }

    private static async Task<JsonNode[]> ListAsync(HttpClient api) =>
        [
            .. (await Task.WhenAll(Lists.Select(list => api.GetFromJsonAsync<JsonNode>(list)))).SelectMany(list =>
                list!["items"]!.AsArray()
            )!,
        ];

    private static async Task AssertUpdatesOnceAsync(HttpClient api, JsonNode map)
    {
        map["data"] = new JsonObject { ["a"] = "1" };
        Assert.Equal(HttpStatusCode.OK, (await api.PutAsJsonAsync($"{Maps}/{map["metadata"]!["name"]}", map)).StatusCode);
        map["data"] = new JsonObject { ["a"] = "2" };
        Assert.Equal(HttpStatusCode.Conflict, (await api.PutAsJsonAsync($"{Maps}/{map["metadata"]!["name"]}", map)).StatusCode);
    }

    private static Task<HttpStatusCode> CreateAsync(ApiServer server, HttpClient api, string name) =>
        RepeatAsync(server, () => api.PostAsJsonAsync(Maps, new { metadata = new { name } }), $"the object '{name}' is created");

    /// <summary>Repeats a request while the server starts, and while Lattice elects a leader.</summary>
    private static Task<HttpStatusCode> RepeatAsync(ApiServer server, Func<Task<HttpResponseMessage>> send, string what) =>
        Eventually.HoldsAsync(
            async () =>
            {
                Assert.True(server.Process.IsRunning, server.Process.Output);
                Task<HttpResponseMessage> request = send();
                await ((Task)request).ConfigureAwait(
                    ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                );
                return request.IsCompletedSuccessfully ? (await request).StatusCode : HttpStatusCode.ServiceUnavailable;
            },
            status => status is HttpStatusCode.OK or HttpStatusCode.Created or HttpStatusCode.Conflict,
            EtcdNodes.Deadline,
            what
        );

    private static async Task<StreamReader> WatchAsync(HttpClient api, string query) =>
        new(await api.GetStreamAsync(new Uri($"{Maps}?watch=1&{query}", UriKind.Relative)));

    private static async Task<JsonNode> NextAsync(StreamReader events, string type)
    {
        while (true)
        {
            JsonNode next = JsonNode.Parse((await events.ReadLineAsync().WaitAsync(EtcdNodes.Deadline))!)!;
            if ((string?)next["type"] == type)
            {
                return next["object"]!;
            }

            Assert.True((string?)next["type"] == "BOOKMARK", next.ToJsonString());
        }
    }
}
