using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Etcd;

/// <summary>A real <c>kube-apiserver</c> stores its objects in Lattice.</summary>
[Full(Part.Etcd)]
public sealed class KubernetesTests
{
    private const string Maps = "api/v1/namespaces/default/configmaps";
    private const string Token = "of-the-test";

    [Fact]
    public async Task A_streaming_list_has_all_objects_and_continues_through_a_failover()
    {
        using var nodes = new EtcdNodes();
        using var folder = new TestFolder();
        nodes.Cluster.WaitUntilHealthy();
        int port = Ports.Free();
        using X509Certificate2 certificate = WriteCredentials(folder);
        using NodeProcess server = StartServer(nodes, folder, port);
        using var handler = new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true };
        handler.ServerCertificateCustomValidationCallback = (_, presented, _, _) => certificate.Equals(presented);
        using var api = new HttpClient(handler) { BaseAddress = new Uri($"https://127.0.0.1:{port}/"), Timeout = EtcdNodes.Deadline };
        api.DefaultRequestHeaders.Authorization = new("Bearer", Token);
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
                    Assert.True(server.IsRunning, server.Output);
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

    private static X509Certificate2 WriteCredentials(TestFolder folder)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(folder.File("key.pem"), key.ExportRSAPrivateKeyPem());
        File.WriteAllText(folder.File("certificate.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(folder.File("tokens.csv"), $"{Token},test,1,system:masters\n");
        return certificate;
    }

    private static NodeProcess StartServer(EtcdNodes nodes, TestFolder folder, int port) =>
        NodeProcess.OfProgram(
            Path.Combine(Repository.Root, "artifacts/kubernetes/bin/kube-apiserver"),
            $"--etcd-servers={string.Join(',', nodes.Addresses.Values.Select(address => $"http://{address}"))}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            $"--secure-port={port}",
            $"--tls-cert-file={folder.File("certificate.pem")}",
            $"--tls-private-key-file={folder.File("key.pem")}",
            $"--token-auth-file={folder.File("tokens.csv")}",
            "--service-account-issuer=https://127.0.0.1",
            $"--service-account-key-file={folder.File("key.pem")}",
            $"--service-account-signing-key-file={folder.File("key.pem")}",
            "--service-cluster-ip-range=10.96.0.0/24"
        );
}
