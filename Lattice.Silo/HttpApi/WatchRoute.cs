using System.ComponentModel;
using System.Text;
using System.Text.Json;
using Lattice.Client;
using Lattice.Node.Records;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/watch</c>: changes as server-sent events. The id of an event is the position after it, on any node.</summary>
internal static class WatchRoute
{
    public const string ContentType = "text/event-stream";

    // While its reader waits, a watch holds up to two lists of unread changes.
    private const int HeldBytes = 2 << 20;

    // A watch reports its progress every two seconds. A node that is cut off would otherwise keep its watchers waiting for ever.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(15);

    public static async Task WatchAsync(
        ApiCall call,
        [FromQuery, Description(Parameters.Prefix)] string? prefix,
        [FromQuery, Description(Parameters.Encoding)] string? encoding,
        [FromQuery, Description("Resumes after the event with this id.")] string? after,
        [FromHeader(Name = "Last-Event-ID"), Description("Like 'after', which it overrides.")] string? lastEventId
    )
    {
        var range = KeyRange.Prefix(RequestTarget.Decode(prefix ?? "", encoding));
        WatchToken? position = ParsePosition(string.IsNullOrEmpty(lastEventId) ? after : lastEventId);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Http.RequestAborted, call.Stopping);
        ProblemReport problem;
        try
        {
            await SendChangesAsync(call, range, position, end).ConfigureAwait(false);
            return;
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested && !call.Http.RequestAborted.IsCancellationRequested)
        {
            string reason = call.Stopping.IsCancellationRequested ? "stops" : "does not reach the groups of these keys";
            problem = Problems.Unavailable($"This node {reason}. Resume the watch with Last-Event-ID, on another node if you can.");
        }
        catch (LatticeException e)
        {
            problem = Problems.Of(e, isWrite: false)!;
        }
        catch (ArgumentException e) when (e.ParamName == nameof(after))
        {
            throw new FormatException("The position is from a watch of other keys. Send it with the prefix of its watch.", e);
        }

        await SendAsync(call, problem).ConfigureAwait(false);
    }

    /// <exception cref="FormatException">The text is no position.</exception>
    public static WatchToken? ParsePosition(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            return null;
        }

        return WatchToken.TryParse(text, out WatchToken? position)
            ? position
            : throw new FormatException("The position is not the id of an event, or it is incomplete.");
    }

    /// <summary>The response begins with the first event, so that a watch that cannot begin gets an error status.</summary>
    private static async Task SendChangesAsync(ApiCall call, KeyRange range, WatchToken? position, CancellationTokenSource end)
    {
        end.CancelAfter(MaxSilence);
        if (position is null)
        {
            // A caller that loses its connection before the first change can then resume too.
            position = await call.Client.GetWatchTokenAsync(range, end.Token).ConfigureAwait(false);
            await SendAsync(call, new Change(ChangeKind.Progress, default, 0) { Token = position }).ConfigureAwait(false);
        }

        await foreach (
            Change change in call.Client.WatchAsync(range, position, WatchOptions.ReportProgress, end.Token).ConfigureAwait(false)
        )
        {
            Task sending = SendAsync(call, change);
            if (!sending.IsCompleted)
            {
                end.CancelAfter(Timeout.InfiniteTimeSpan);
                call.Memory.Add(HeldBytes);
                await sending.ConfigureAwait(false);
                call.Memory.Add(-HeldBytes);
            }

            await sending.ConfigureAwait(false);
            end.CancelAfter(MaxSilence);
        }
    }

    // A change has no event name, so that it reaches 'onmessage'.
    private static Task SendAsync(ApiCall call, Change change)
    {
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(ChangeReport.Of(change with { Token = null }), RecordJson.ForHttp.ChangeReport);
        return SendAsync(call, $"{(change.Kind == ChangeKind.Progress ? "event: progress\n" : "")}id: {change.Token}\n", data);
    }

    private static Task SendAsync(ApiCall call, ProblemReport problem) =>
        call.Http.Response.HasStarted
            ? SendAsync(call, "event: problem\n", JsonSerializer.SerializeToUtf8Bytes(problem, RecordJson.ForHttp.ProblemReport))
            : ApiCall.SendAsync(call.Http, problem);

    // JSON escapes line breaks, so the data is one line.
    private static Task SendAsync(ApiCall call, string fields, byte[] data)
    {
        HttpResponse response = call.Http.Response;
        if (!response.HasStarted)
        {
            response.ContentType = ContentType;

            // Asks nginx to pass each event on at once.
            response.Headers["X-Accel-Buffering"] = "no";
        }

        return call.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes($"{fields}data: "), .. data, .. "\n\n"u8]);
    }
}
