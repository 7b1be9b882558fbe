using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Lattice.Client;
using Lattice.Core.Commands;
using Lattice.Grains.Access;
using Lattice.Protocol.Requests;
using Lattice.Protocol.Streams;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>
/// An admitted request. Its client acts with the permissions of the caller. Its body and its response count towards the memory of the
/// node's client connections. It has no token if callers need no token.
/// </summary>
internal sealed record ApiCall(
    HttpContext Http,
    LatticeClient Client,
    TokenRecord? Token,
    StateLimits Limits,
    ListLane Lists,
    ConnectionMemory.Account Memory,
    UnreadLimit Unread,
    CancellationToken Stopping
)
{
    public const string Json = "application/json";

    // Smaller bodies are served also when memory is short.
    private const int LargeBytes = 64 << 10;

    /// <summary>Is cancelled when the caller has left.</summary>
    public CancellationToken Aborted => Http.RequestAborted;

    /// <summary>Gives a route its call.</summary>
    public static ValueTask<ApiCall?> BindAsync(HttpContext http) => ValueTask.FromResult(http.Features.Get<ApiCall>());

    public static bool IsRead(HttpRequest request) => HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    public static async Task SendAsync(HttpContext http, ProblemReport problem)
    {
        HttpResponse response = http.Response;
        if (response.HasStarted)
        {
            // The caller must not take the part that it has for the whole.
            http.Abort();
            return;
        }

        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }
        else if (problem.Status is StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable)
        {
            response.Headers.RetryAfter = "1";
        }

        byte[] body = JsonSerializer.SerializeToUtf8Bytes(problem, RecordJson.ForHttp.ProblemReport);
        (response.StatusCode, response.ContentType, response.ContentLength) = (problem.Status, Problems.ContentType, body.Length);
        await response.BodyWriter.WriteAsync(body).ConfigureAwait(false);
    }

    /// <summary>Rejects the keys that the node would reject together with the requests of other callers in the same batch.</summary>
    /// <exception cref="FormatException">The key is empty, too long or reserved.</exception>
    public ReadOnlyMemory<byte> CheckKey(ReadOnlyMemory<byte> key)
    {
        if (key.IsEmpty || key.Length > Limits.MaxKeyBytes)
        {
            throw new FormatException($"A key has {key.Length} bytes. Use 1 to {Limits.MaxKeyBytes} (max_key_bytes).");
        }

        return SystemKeys.IsReserved(key.Span)
            ? throw new FormatException("A key is reserved for Lattice's own records. Use another key.")
            : key;
    }

    /// <summary>Reads the body. One whose stated length exceeds the limit is not read.</summary>
    /// <exception cref="ProblemException">The body is too large, is not the plain content, or finds no memory.</exception>
    public async ValueTask<byte[]> ReadBodyAsync(int maxBytes)
    {
        HttpRequest request = Http.Request;
        if (request.Headers.ContentEncoding.Count > 0 || request.Headers.ContentRange.Count > 0)
        {
            throw new ProblemException(
                StatusCodes.Status415UnsupportedMediaType,
                "invalid-request",
                "The body is taken as it is, and as a whole. Send it without Content-Encoding and Content-Range."
            );
        }

        CheckSize(request.ContentLength ?? 0, maxBytes);
        var body = new ArrayBufferWriter<byte>();
        while (true)
        {
            ReadResult read = await request.BodyReader.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> part = read.Buffer;
            try
            {
                CheckSize(body.WrittenCount + part.Length, maxBytes);
                CheckMemory(body.WrittenCount + part.Length);
                Memory.Add(part.Length);
                part.CopyTo(body.GetSpan((int)part.Length));
                body.Advance((int)part.Length);
            }
            finally
            {
                request.BodyReader.AdvanceTo(part.End);
            }

            if (read.IsCompleted)
            {
                return body.WrittenSpan.ToArray();
            }
        }
    }

    public Task ReplyAsync(ReadOnlyMemory<byte> body, string contentType)
    {
        if (IsRead(Http.Request))
        {
            CheckMemory(body.Length);
        }

        (Http.Response.ContentType, Http.Response.ContentLength) = (contentType, body.Length);
        return WriteAsync(body);
    }

    public Task ReplyAsync(WriteAnswer answer)
    {
        Http.Response.StatusCode = answer.Status;
        Http.Response.Headers.ETag = answer.Revision == 0 ? null : Preconditions.TagOf(answer.Revision);
        return ReplyAsync(answer.Body, answer.Status == StatusCodes.Status200OK ? Json : Problems.ContentType);
    }

    /// <summary>Sends a part of the response.</summary>
    /// <exception cref="ConnectionAbortedException">The caller does not read it.</exception>
    public async Task WriteAsync(ReadOnlyMemory<byte> part)
    {
        Memory.Add(part.Length);
        try
        {
            await Unread.SendAsync(Http.Response.BodyWriter, part).ConfigureAwait(false);
        }
        catch (TimeoutException e)
        {
            Unread.Exceeded();
            throw new ConnectionAbortedException("The caller does not read the response.", e);
        }
        finally
        {
            Memory.Add(-part.Length);
        }
    }

    private void CheckMemory(long bodyBytes)
    {
        if (bodyBytes > LargeBytes && !Memory.HasRoomFor(bodyBytes))
        {
            throw Problems.Overloaded("Large requests and answers fill this node's memory. Nothing was done. Repeat the request later.");
        }
    }

    private static void CheckSize(long bytes, int maxBytes)
    {
        if (bytes > maxBytes)
        {
            throw new ProblemException(
                StatusCodes.Status413PayloadTooLarge,
                "too-large",
                $"The body has more than {maxBytes} bytes, which is the limit. Nothing was done. Split the content."
            );
        }
    }
}
