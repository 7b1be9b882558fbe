using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Lattice.Cli.Tests;

/// <summary>Accepts uploads of S3 and Azure on the loopback address, and notes who has signed them.</summary>
internal sealed class FakeBucket : IAsyncDisposable
{
    private readonly WebApplication _server;

    private FakeBucket()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(AnswerAsync);
    }

    public string Endpoint => _server.Urls.Single();

    /// <summary>Requests that are signed for another region are refused, as by Amazon S3. Null: none is.</summary>
    public string? Region { get; set; }

    public HttpStatusCode WrongRegionStatus { get; set; } = HttpStatusCode.MovedPermanently;

    /// <summary>The errors for the next requests.</summary>
    public ConcurrentQueue<(HttpStatusCode Status, string Code)> Errors { get; } = new();

    /// <summary>For each request: <c>KEY REGION PATH</c> from S3, <c>ACCOUNT PATH</c> from Azure.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public static async Task<FakeBucket> StartAsync()
    {
        var bucket = new FakeBucket();
        await bucket._server.StartAsync();
        return bucket;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static string[] SignerOf(string authorization) =>
        authorization.Split("Credential=") is [_, var credential] && credential.Split('/') is [var key, _, var region, ..]
            ? [key, region]
            : [authorization.Split(' ', ':')[1]];

    private static Task RefuseAsync(HttpResponse response, HttpStatusCode status, string code)
    {
        response.StatusCode = (int)status;
        return response.WriteAsync($"<Error><Code>{code}</Code><Message>{code}</Message></Error>");
    }

    private async Task AnswerAsync(HttpContext http)
    {
        await http.Request.Body.CopyToAsync(Stream.Null);
        string[] signer = SignerOf(http.Request.Headers.Authorization.ToString());
        Requests.Enqueue($"{string.Join(' ', signer)} {http.Request.Path}");
        if (Region is not null && signer[^1] != Region)
        {
            http.Response.Headers["x-amz-bucket-region"] = Region;
            await RefuseAsync(http.Response, WrongRegionStatus, "WrongRegion");
        }
        else if (Errors.TryDequeue(out (HttpStatusCode Status, string Code) error))
        {
            await RefuseAsync(http.Response, error.Status, error.Code);
        }
        else
        {
            http.Response.StatusCode = signer is [_] ? StatusCodes.Status201Created : StatusCodes.Status200OK;
        }
    }
}
