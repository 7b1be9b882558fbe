using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Headers;
using System.Net.ServerSentEvents;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Lattice.Silo.Configuration;

namespace Lattice.Cluster.Tests.HttpApi;

/// <summary>Sends requests to the HTTP API of one node, with their targets exactly as given.</summary>
internal sealed class ApiCaller(string address, string? token = null) : IDisposable
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly HttpClient _http = new(new SocketsHttpHandler { ConnectCallback = ConnectAsync })
    {
        Timeout = Timeout,
        DefaultRequestHeaders = { Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token) },
    };

    public static ApiCaller Of(InProcessCluster cluster, int node = 1, string? token = null) =>
        new(cluster.Settings(node).Http.Address, token);

    /// <summary>Returns a change of settings that gives each node an address for the API, the same at each start.</summary>
    public static Func<NodeSettings, NodeSettings> SwitchOn(string hosts = "")
    {
        var addresses = new ConcurrentDictionary<int, string>();
        return settings =>
            settings with
            {
                Http = new HttpSettings(addresses.GetOrAdd(settings.Node, _ => $"127.0.0.1:{Ports.Free()}"), hosts),
            };
    }

    /// <param name="line">The method, a space, and the target after <c>/v1/</c>.</param>
    /// <param name="body">The body; null: none.</param>
    /// <param name="headers">Lines of the form <c>Name: value</c>.</param>
    public async Task<Answer> SendAsync(string line, string? body = null, params string[] headers)
    {
        using HttpResponseMessage response = await OpenAsync(line, body is null ? null : new StringContent(body), headers);
        return await Answer.ReadAsync(response);
    }

    public async Task<HttpResponseMessage> OpenAsync(string line, HttpContent? content, params string[] headers)
    {
        string[] words = line.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), new Uri($"http://{address}/v1/{words[1]}", Verbatim));
        request.Content = content;
        foreach (string[] header in headers.Select(header => header.Split(": ", 2)))
        {
            Assert.True(
                request.Headers.TryAddWithoutValidation(header[0], header[1])
                    || content!.Headers.TryAddWithoutValidation(header[0], header[1])
            );
        }

        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    public IAsyncEnumerable<SseItem<string>> WatchAsync(string prefix, params string[] headers) =>
        ReadEventsAsync($"prefix={prefix}", headers);

    public async IAsyncEnumerable<SseItem<string>> ReadEventsAsync(string query, params string[] headers)
    {
        using HttpResponseMessage response = await OpenAsync($"GET watch?{query}", content: null, headers);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        using var deadline = new CancellationTokenSource(2 * Timeout);
        await foreach (SseItem<string> item in SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync(deadline.Token))
        {
            yield return item;
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Linux may grow the buffer of a reused connection to 32 MB, which would hide a caller that stops reading.</summary>
    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveBufferSize = 128 << 10 };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

internal sealed record Answer(int Status, byte[] Body, IReadOnlyDictionary<string, string> Headers)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonNode Json => JsonNode.Parse(Body)!;

    public static async Task<Answer> ReadAsync(HttpResponseMessage response) =>
        new(
            (int)response.StatusCode,
            await response.Content.ReadAsByteArrayAsync(),
            response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated).ToDictionary(h => h.Key, h => h.Value.ToString())
        );

    public void AssertNotApplied(int status, string code) => AssertProblem(status, code, "not-applied");

    public void AssertApplied(int status, string code) => AssertProblem(status, code, "applied");

    public void AssertUnknown(int status, string code) => AssertProblem(status, code, "unknown");

    private void AssertProblem(int status, string code, string outcome)
    {
        Assert.True(Status == status, $"{Status}: {Text}");
        Assert.Equal("application/problem+json", Headers["Content-Type"]);
        Assert.Equal((status, code, outcome), ((int)Json["status"]!, (string?)Json["code"], (string?)Json["outcome"]));
    }
}
