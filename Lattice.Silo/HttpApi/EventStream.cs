using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.Grains.Requests;
using Lattice.Protocol.Streams;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Http;

namespace Lattice.Silo.HttpApi;

/// <summary>Writes the server-sent events of a watch. The response begins with the first one.</summary>
internal sealed class EventStream(ApiCall call)
{
    public const string ContentType = "text/event-stream";

    // A smaller value is encoded for each watcher, which costs less than sharing it.
    private const int SharedFromBytes = 4 << 10;

    // The web server copies each piece for its connection.
    private const int PieceBytes = 32 << 10;

    private static readonly byte[] End = "\n\n"u8.ToArray();

    // The watchers of one client get the same record, if they get the change at the same time.
    private static readonly ConditionalWeakTable<LatticeRecord, ConnectionMemory.Shared> Encoded = [];

    /// <summary>A change has no event name, so that it reaches 'onmessage'.</summary>
    public Task SendAsync(Change change)
    {
        string fields = $"{(change.Kind == ChangeKind.Progress ? "event: progress\n" : "")}id: {change.Token}\n";
        return change.Record is { Value.Length: >= SharedFromBytes } record
            ? SendAsync(fields, Encoded.GetOrAdd(record, static (_, shared) => new ConnectionMemory.Shared(Encode(shared)), change))
            : SendAsync(fields, Encode(change));
    }

    /// <summary>A watch that cannot begin gets an error status.</summary>
    public Task SendAsync(ProblemReport problem) =>
        call.Http.Response.HasStarted
            ? SendAsync("event: problem\n", JsonSerializer.SerializeToUtf8Bytes(problem, RecordJson.ForHttp.ProblemReport))
            : ApiCall.SendAsync(call.Http, problem);

    // JSON escapes line breaks, so the data is one line.
    private static byte[] Encode(Change change) =>
        JsonSerializer.SerializeToUtf8Bytes(ChangeReport.Of(change with { Token = null }), RecordJson.ForHttp.ChangeReport);

    private Task SendAsync(string fields, byte[] data) => call.WriteAsync((byte[])[.. Begin(fields), .. data, .. End]);

    private async Task SendAsync(string fields, ConnectionMemory.Shared data)
    {
        call.Memory.Hold(data);
        try
        {
            await call.WriteAsync(Begin(fields)).ConfigureAwait(false);
            for (int at = 0; at < data.Bytes.Length; at += PieceBytes)
            {
                await call.WriteAsync(data.Bytes.AsMemory(at, Math.Min(PieceBytes, data.Bytes.Length - at))).ConfigureAwait(false);
            }

            await call.WriteAsync(End).ConfigureAwait(false);
        }
        finally
        {
            call.Memory.Release(data);
        }
    }

    private byte[] Begin(string fields)
    {
        HttpResponse response = call.Http.Response;
        if (!response.HasStarted)
        {
            response.ContentType = ContentType;

            // Asks nginx to pass each event on at once.
            response.Headers["X-Accel-Buffering"] = "no";
        }

        return Encoding.ASCII.GetBytes($"{fields}data: ");
    }
}
