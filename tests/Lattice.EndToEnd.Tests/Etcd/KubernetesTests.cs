using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Kubernetes;

namespace Lattice.EndToEnd.Tests.Etcd;

/// <summary>A real <c>kube-apiserver</c> stores its objects in Lattice.</summary>
[Full(Part.Etcd)]
public sealed class KubernetesTests
{
    private const string Maps = "api/v1/namespaces/default/configmaps";

    [Fact]
    public async Task A_streaming_list_has_all_objects_and_continues_through_a_failover()
    {
        using var nodes = new EtcdNodes();
        nodes.Cluster.WaitUntilHealthy();
        using var server = new ApiServer(nodes);
        using var handler = new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true };
        handler.ServerCertificateCustomValidationCallback = (_, presented, _, _) => server.Certificate.Equals(presented);
        using var api = new HttpClient(handler) { BaseAddress = server.Address, Timeout = EtcdNodes.Deadline };
        api.DefaultRequestHeaders.Authorization = new("Bearer", ApiServer.Token);
        using var deadline = new CancellationTokenSource(3 * EtcdNodes.Deadline);
        await CreateAsync("first");

        const string StreamingList = "watch=1&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan";
        using var events = new StreamReader(await api.GetStreamAsync(new Uri($"{Maps}?{StreamingList}", UriKind.Relative)));
        JsonNode first = await NextAsync("ADDED");
        Assert.Equal("first", (string?)first["metadata"]!["name"]);
        Assert.Contains("initial-events-end", (await NextAsync("BOOKMARK")).ToJsonString(), StringComparison.Ordinal);

        nodes.Cluster.KillLeader();
        await CreateAsync("second");
        Assert.Equal("second", (string?)(await NextAsync("ADDED"))["metadata"]!["name"]);

        first["data"] = new JsonObject { ["a"] = "1" };
        Assert.Equal(HttpStatusCode.OK, (await api.PutAsJsonAsync($"{Maps}/first", first)).StatusCode);
        first["data"] = new JsonObject { ["a"] = "2" };
        Assert.Equal(HttpStatusCode.Conflict, (await api.PutAsJsonAsync($"{Maps}/first", first)).StatusCode);
        Assert.Equal(2, (await api.GetFromJsonAsync<JsonNode>(Maps))!["items"]!.AsArray().Count);

        // Repeated while the server starts, and while Lattice elects a leader.
        Task CreateAsync(string name) =>
            Eventually.HoldsAsync(
                async () =>
                {
                    Assert.True(server.Process.IsRunning, server.Process.Output);
                    Task<HttpResponseMessage> post = api.PostAsJsonAsync(Maps, new { metadata = new { name } });
                    await ((Task)post).ConfigureAwait(
                        ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
                    );
                    return post.IsCompletedSuccessfully ? (await post).StatusCode : HttpStatusCode.ServiceUnavailable;
                },
                status => status is HttpStatusCode.Created or HttpStatusCode.Conflict,
                EtcdNodes.Deadline,
                $"the object '{name}' is created"
            );

        async Task<JsonNode> NextAsync(string type)
        {
            while (true)
            {
                JsonNode next = JsonNode.Parse((await events.ReadLineAsync(deadline.Token))!)!;
                if ((string?)next["type"] == type)
                {
                    return next["object"]!;
                }

                Assert.True((string?)next["type"] == "BOOKMARK", next.ToJsonString());
            }
        }
    }
}
