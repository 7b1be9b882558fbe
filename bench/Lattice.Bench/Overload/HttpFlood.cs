using System.Net;

namespace Lattice.Bench.Overload;

/// <summary>A service that sends all its requests to the HTTP API of one node.</summary>
internal sealed class HttpFlood(string address) : IFloodClient
{
    private readonly HttpClient _http = new() { BaseAddress = new Uri($"http://{address}/v1/"), Timeout = TimeSpan.FromSeconds(30) };

    public string Name => "HTTP";

    /// <summary>Each needs a connection, and a node gives one address 5,000.</summary>
    public int MaxOpenRequests => 4000;

    public Task<Verdict> PutAsync(string key, string value) => SendAsync(HttpMethod.Put, $"records/{key}", value);

    public Task<Verdict> ListAsync(string prefix, int limit) => SendAsync(HttpMethod.Get, $"records?prefix={prefix}&limit={limit}", null);

    public Task<Verdict> TransferAsync(string from, string to) =>
        SendAsync(
            HttpMethod.Post,
            "transactions",
            $$$"""{"then":[{"increment":{"key":"{{{from}}}","by":-1}},{"increment":{"key":"{{{to}}}"}}]}"""
        );

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    private async Task<Verdict> SendAsync(HttpMethod method, string target, string? body)
    {
        using var request = new HttpRequestMessage(method, target) { Content = body is null ? null : new StringContent(body) };
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
            if (response.StatusCode == HttpStatusCode.OK)
            {
                await response.Content.CopyToAsync(Stream.Null);
                return Verdict.Completed;
            }

            string problem = await response.Content.ReadAsStringAsync();
            return problem.Contains("\"overloaded\"", StringComparison.Ordinal) ? Verdict.Rejected : Failures.Note(problem);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or TaskCanceledException)
        {
            return Failures.Note(e.Message);
        }
    }
}
