using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;

namespace Lattice.EndToEnd.Tests.Released;

/// <summary>Requests with idempotency keys, and the file <c>receipts.json</c> with the answers that a release has given to them.</summary>
/// <param name="folder">Has the file.</param>
/// <param name="address">Of the HTTP API.</param>
/// <param name="token">The caller's; null: the cluster has no tokens.</param>
internal sealed class ReleasedReceipts(string folder, string address, string? token)
{
    private const string Transfer = """{"then":[{"increment":{"key":"shop/balance","by":30}}]}""";

    // One for each kind of receipt: the answer follows from its revision, is added later, or is that of a failed condition.
    private static readonly Request[] Requests =
    [
        new("put", HttpMethod.Put, "records/shop/order", "first"),
        new("transaction", HttpMethod.Post, "transactions", Transfer),
        new("refused", HttpMethod.Put, "records/shop/order", "refused", RequiresAbsence: true),
    ];

    private readonly string _file = Path.Combine(folder, "receipts.json");

    public void Create()
    {
        Answer[] answers = Array.ConvertAll(Requests, Send);
        Assert.Equal([200, 200, 412], answers.Select(answer => answer.Status));

        // A repetition that is executed would create the record again.
        Assert.Equal(200, Send(new Request(Key: null, HttpMethod.Delete, "records/shop/order")).Status);
        File.WriteAllText(_file, JsonSerializer.Serialize(new Answered(DateTime.UtcNow, answers)));
    }

    /// <summary>A receipt lasts for an hour. So the nodes that start from now on get the time at which the release has answered.</summary>
    public void SetClockOf(TestCluster cluster)
    {
        long secondsAgo = (long)(DateTime.UtcNow - Read().At).TotalSeconds;
        cluster.Variables["LD_PRELOAD"] = "/usr/$LIB/faketime/libfaketimeMT.so.1";
        cluster.Variables["FAKETIME"] = string.Create(CultureInfo.InvariantCulture, $"-{secondsAgo}");
        cluster.Variables["FAKETIME_DONT_FAKE_MONOTONIC"] = "1";
        cluster.Variables["FAKETIME_FORCE_MONOTONIC_FIX"] = "0";
    }

    public void AssertRepetitionsAreNotExecuted()
    {
        IEnumerable<Answer> expected = Read().Answers.Select(first => first with { IsReplayed = true });

        Assert.Equal(expected, Array.ConvertAll(Requests, Send));

        Assert.Equal(404, Send(new Request(Key: null, HttpMethod.Get, "records/shop/order")).Status);
        Assert.Equal("30", Send(new Request(Key: null, HttpMethod.Get, "records/shop/balance")).Body);
        Assert.Equal(422, Send(Requests[0] with { Body = "another request" }).Status);
    }

    private Answered Read() => JsonSerializer.Deserialize<Answered>(File.ReadAllText(_file))!;

    private Answer Send(Request request)
    {
        using var message = new HttpRequestMessage(request.Method, $"http://{address}/v1/{request.Route}");
        message.Content = request.Body is null ? null : new StringContent(request.Body);
        message.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        if (request.Key is not null)
        {
            message.Headers.Add("Idempotency-Key", request.Key);
        }

        if (request.RequiresAbsence)
        {
            message.Headers.IfNoneMatch.Add(EntityTagHeaderValue.Any);
        }

        using var http = new HttpClient();
        using HttpResponseMessage response = http.Send(message);
        using var body = new StreamReader(response.Content.ReadAsStream());
        bool isReplayed = response.Headers.Contains("Idempotent-Replayed");
        return new Answer((int)response.StatusCode, response.Headers.ETag?.Tag, body.ReadToEnd(), isReplayed);
    }

    private sealed record Request(string? Key, HttpMethod Method, string Route, string? Body = null, bool RequiresAbsence = false);

    private sealed record Answer(int Status, string? ETag, string Body, bool IsReplayed);

    private sealed record Answered(DateTime At, Answer[] Answers);
}
