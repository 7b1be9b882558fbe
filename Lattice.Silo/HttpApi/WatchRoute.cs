using System.ComponentModel;
using Lattice.Client;
using Lattice.Protocol.Threading;
using Lattice.Silo.Records;
using Microsoft.AspNetCore.Mvc;

namespace Lattice.Silo.HttpApi;

/// <summary><c>/v1/watch</c>: changes as server-sent events. The id of an event is the position after it, on any node.</summary>
internal static class WatchRoute
{
    // A watch reports its progress every two seconds. A node that is cut off would otherwise keep its watchers waiting for ever.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(15);

    // The unread changes of a slow watcher are counted again after this time.
    private static readonly TimeSpan CountInterval = TimeSpan.FromMilliseconds(500);

    public static async Task WatchAsync(
        ApiCall call,
        [FromQuery, Description(Parameters.Prefix)] string? prefix,
        [FromQuery, Description(Parameters.Encoding)] string? encoding,
        [FromQuery, Description("Resumes after the event with this id.")] string? after,
        [FromHeader(Name = "Last-Event-ID"), Description("Like 'after', which it overrides.")] string? lastEventId,
        [FromQuery, Description("Watches only this key, instead of a prefix.")] string? key
    )
    {
        KeyRange range = (prefix, key) switch
        {
            (_, null) => KeyRange.Prefix(RequestTarget.Decode(prefix ?? "", encoding)),
            (null, _) => KeyRange.Key(call.CheckKey(RequestTarget.Decode(key, encoding))),
            _ => throw new FormatException("A watch has either a prefix or a key. Remove one of them."),
        };
        WatchToken? position = ParsePosition(string.IsNullOrEmpty(lastEventId) ? after : lastEventId);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Http.RequestAborted, call.Stopping);
        var events = new EventStream(call);
        ProblemReport problem;
        try
        {
            position ??= await BeginAsync(call, events, range, end).ConfigureAwait(false);
            while (true)
            {
                position = await SendChangesAsync(call, events, range, position, end).ConfigureAwait(false);
            }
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
            throw new FormatException("The position is from a watch of other keys. Send it with the prefix or key of its watch.", e);
        }

        await events.SendAsync(problem).ConfigureAwait(false);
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

    /// <summary>Sends the first position, so that a caller that loses its connection before the first change can resume too.</summary>
    private static async Task<WatchToken> BeginAsync(ApiCall call, EventStream events, KeyRange range, CancellationTokenSource end)
    {
        end.CancelAfter(MaxSilence);
        WatchToken position = await call.Client.GetWatchTokenAsync(range, end.Token).ConfigureAwait(false);
        await events.SendAsync(new Change(ChangeKind.Progress, default, 0) { Token = position }).ConfigureAwait(false);
        return position;
    }

    /// <summary>
    /// Sends changes until the node has no memory for those that a slow watcher has not read. It then discards them, and returns the
    /// position from which they are fetched again.
    /// </summary>
    private static async Task<WatchToken> SendChangesAsync(
        ApiCall call,
        EventStream events,
        KeyRange range,
        WatchToken position,
        CancellationTokenSource end
    )
    {
        end.CancelAfter(MaxSilence);
        var watch = new CountedWatch(call.Client, range, position);
        Task sending = Task.CompletedTask;
        await foreach (Change change in watch.ReadAsync(end.Token).ConfigureAwait(false))
        {
            (sending, position) = (events.SendAsync(change), change.Token!);
            if (!sending.IsCompleted)
            {
                end.CancelAfter(Timeout.InfiniteTimeSpan);
                if (!await HoldBacklogAsync(call, watch, sending).ConfigureAwait(false))
                {
                    break;
                }
            }

            await sending.ConfigureAwait(false);
            end.CancelAfter(MaxSilence);
        }

        await sending.ConfigureAwait(false);
        return position;
    }

    /// <summary>Counts the unread changes until an event is sent. Returns false if they cannot be kept that long.</summary>
    private static async Task<bool> HoldBacklogAsync(ApiCall call, CountedWatch watch, Task sending)
    {
        while (!sending.IsCompleted)
        {
            long bytes = watch.BacklogBytes;
            if (bytes > 0 && call.Memory.IsScarce)
            {
                return false;
            }

            call.Memory.Add(bytes);
            await sending.WaitAtMostAsync(CountInterval, TimeProvider.System).ConfigureAwait(false);
            call.Memory.Add(-bytes);
        }

        return true;
    }
}
