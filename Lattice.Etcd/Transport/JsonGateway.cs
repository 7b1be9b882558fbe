using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Grpc.Core;
using Lattice.Etcd.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Lattice.Etcd.Transport;

/// <summary>Serves the methods as JSON over HTTP. A stream has one response in each line and chunk.</summary>
internal sealed class JsonGateway(WebApplication app, CallRunner runner) : IMethodTable
{
    public const string ContentType = "application/json";

    private static readonly string[] Versions = ["v3", "v3beta", "v3alpha"];
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public void Unary<TRequest, TResponse>(Route route, Func<TRequest, Call, Task<TResponse>> handle)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() => Map(route, isStream: false, async http =>
        {
            TRequest request = (await ReadAsync<TRequest>(http)).FirstOrDefault() ?? new TRequest();
            TResponse response = await runner.RunAsync(route, http, request, handle, http.RequestAborted);
            await WriteAsync(http, envelope: null, json => ProtoJson.WriteFields(json, response), http.RequestAborted);
        });

    public void Streaming<TRequest, TResponse>(Route route, Func<IAsyncEnumerable<TRequest>, Send<TResponse>, Call, Task> handle)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new() => Map(route, isStream: true, async http =>
        {
            IAsyncEnumerable<TRequest> requests = (await ReadAsync<TRequest>(http)).ToAsyncEnumerable();
            await runner.StreamAsync(route, http, call => handle(requests, r => SendAsync(http, r, call), call), http.RequestAborted);
        });

    private static async Task SendAsync(HttpContext http, IEnumerable<IMessage> responses, Call call)
    {
        foreach (IMessage response in responses)
        {
            await WriteAsync(http, "result", json => ProtoJson.WriteFields(json, response), call.Cancellation);
        }
    }

    private static async Task<List<T>> ReadAsync<T>(HttpContext http)
        where T : IMessage, new()
    {
        // Browsers send this header. Otherwise any web page could write to a node on its visitor's machine.
        if (http.Request.Headers.Origin.Count > 0)
        {
            throw Errors.Of(StatusCode.PermissionDenied, "lattice: requests of web pages are not accepted");
        }

        try
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body, http.RequestAborted);
            return ProtoJson.ReadAll<T>(body.GetBuffer().AsSpan(0, (int)body.Length));
        }
        catch (BadHttpRequestException e) when (e.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw Errors.RequestTooLarge;
        }
        catch (JsonException e)
        {
            throw Errors.Of(StatusCode.InvalidArgument, e.Message);
        }
    }

    private static async Task WriteAsync(HttpContext http, string? envelope, Action<Utf8JsonWriter> fields, CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>();
        await using (var json = new Utf8JsonWriter(buffer, Options))
        {
            json.WriteStartObject();
            if (envelope is not null)
            {
                json.WriteStartObject(envelope);
            }

            fields(json);
            while (json.CurrentDepth > 0)
            {
                json.WriteEndObject();
            }
        }

        if (envelope is null)
        {
            http.Response.ContentLength = buffer.WrittenCount;
        }
        else
        {
            buffer.Write("\n"u8);
        }

        await http.Response.Body.WriteAsync(buffer.WrittenMemory, cancellation);
    }

    private static Task FailAsync(HttpContext http, Status error, bool isStream)
    {
        int status = error.StatusCode switch
        {
            StatusCode.InvalidArgument or StatusCode.OutOfRange => StatusCodes.Status400BadRequest,
            StatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
            StatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
            StatusCode.NotFound => StatusCodes.Status404NotFound,
            StatusCode.Cancelled => StatusCodes.Status408RequestTimeout,
            StatusCode.FailedPrecondition => StatusCodes.Status412PreconditionFailed,
            StatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
            StatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
            StatusCode.Unavailable => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status500InternalServerError,
        };
        if (!http.Response.HasStarted)
        {
            http.Response.StatusCode = status;
        }

        return WriteAsync(http, isStream ? "error" : null, isStream ? OfStream : OfCall, http.RequestAborted);

        void OfCall(Utf8JsonWriter json)
        {
            json.WriteString("error", error.Detail);
            json.WriteString("message", error.Detail);
            json.WriteNumber("code", (int)error.StatusCode);
        }

        void OfStream(Utf8JsonWriter json)
        {
            json.WriteNumber("grpc_code", (int)error.StatusCode);
            json.WriteNumber("http_code", status);
            json.WriteString("message", error.Detail);
            json.WriteString("http_status", ReasonPhrases.GetReasonPhrase(status));
        }
    }

    private void Map(Route route, bool isStream, RequestDelegate handle)
    {
        foreach (string path in Versions.SelectMany(version => route.Paths.Select(path => $"/{version}/{path}")))
        {
            app.MapPost(path, async http =>
            {
                try
                {
                    http.Response.ContentType = ContentType;
                    if (isStream)
                    {
                        // Asks nginx to pass each response on at once.
                        http.Response.Headers["X-Accel-Buffering"] = "no";
                    }

                    await handle(http);
                }
                catch (RpcException e)
                {
                    await FailAsync(http, e.Status, isStream);
                }
            });
        }
    }
}
