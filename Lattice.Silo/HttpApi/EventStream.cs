using System.Buffers;
using System.Net.ServerSentEvents;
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

    // The watchers of one client get the same record, if they get the change at the same time.
    private static readonly ConditionalWeakTable<LatticeRecord, Task<ConnectionMemory.Shared>> Encoded = [];

    public async Task SendAsync(Change change)
    {
        // Each watcher has a position of its own, so the id stands before the lines that they share.
        byte[] id = Encoding.ASCII.GetBytes($"id: {change.Token}\n");
        Begin();
        if (change.Record is { Value.Length: >= SharedFromBytes } record)
        {
            Task<ConnectionMemory.Shared> encoding = Encoded.GetOrAdd(record, static (_, shared) => ShareAsync(shared), change);
            await SendAsync(id, await encoding.ConfigureAwait(false)).ConfigureAwait(false);
        }
        else
        {
            byte[] lines = await FormatAsync(change).ConfigureAwait(false);
            await call.WriteAsync((byte[])[.. id, .. lines]).ConfigureAwait(false);
        }
    }

    /// <summary>A watch that cannot begin gets an error status.</summary>
    public async Task SendAsync(ProblemReport problem)
    {
        if (!call.Http.Response.HasStarted)
        {
            await ApiCall.SendAsync(call.Http, problem).ConfigureAwait(false);
            return;
        }

        byte[] data = JsonSerializer.SerializeToUtf8Bytes(problem, RecordJson.ForHttp.ProblemReport);
        await call.WriteAsync(await FormatAsync("problem", data).ConfigureAwait(false)).ConfigureAwait(false);
    }

    private static async Task<ConnectionMemory.Shared> ShareAsync(Change change) => new(await FormatAsync(change).ConfigureAwait(false));

    /// <summary>A change has no event name, so that it reaches 'onmessage'.</summary>
    private static Task<byte[]> FormatAsync(Change change) =>
        FormatAsync(
            change.Kind == ChangeKind.Progress ? "progress" : null,
            JsonSerializer.SerializeToUtf8Bytes(ChangeReport.Of(change with { Token = null }), RecordJson.ForHttp.ChangeReport)
        );

    private static async Task<byte[]> FormatAsync(string? name, byte[] data)
    {
        using var lines = new MemoryStream();
        SseItem<byte[]>[] events = [new(data, name)];
        await SseFormatter
            .WriteAsync(events.ToAsyncEnumerable(), lines, static (item, writer) => writer.Write(item.Data))
            .ConfigureAwait(false);
        return lines.ToArray();
    }

    private async Task SendAsync(byte[] id, ConnectionMemory.Shared lines)
    {
        call.Memory.Hold(lines);
        try
        {
            await call.WriteAsync(id).ConfigureAwait(false);
            for (int at = 0; at < lines.Bytes.Length; at += PieceBytes)
            {
                await call.WriteAsync(lines.Bytes.AsMemory(at, Math.Min(PieceBytes, lines.Bytes.Length - at))).ConfigureAwait(false);
            }
        }
        finally
        {
            call.Memory.Release(lines);
        }
    }

    private void Begin()
    {
        HttpResponse response = call.Http.Response;
        if (!response.HasStarted)
        {
            response.ContentType = ContentType;

            // Asks nginx to pass each event on at once.
            response.Headers["X-Accel-Buffering"] = "no";
        }
    }
}
