using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Lattice.Core.Commands;
using Lattice.Core.Threading;
using Lattice.Grains.Access;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Admission;

/// <summary>Reads the requests of one client connection, which begins with a greeting, and limits how many run at once.</summary>
/// <param name="memory">Counts the requests and replies of the connection.</param>
internal sealed class RequestConversation(IClientConnection connection, RequestPipeline pipeline, ConnectionMemory.Account memory)
{
    // A client has few concurrent requests for each group. More than this number wait in the network, because each reply may have
    // megabytes.
    private const int MaxInFlight = 64;
    private const int MaxInFlightIfScarce = 4;

    // Requests that wait for changes have a limit of their own, so that they hold up no other request.
    private const int MaxLongPolls = 4096;

    private const string OlderClient =
        "This client is older than version 0.6.0, which the node does not serve. Nothing was done. "
        + "Update the application's packages LatticeKv.*, or the command 'lattice'.";

    private static readonly TimeSpan GreetingTimeout = TimeSpan.FromSeconds(5);

    private readonly PipeReader _input = connection.Transport.Input;
    private readonly FrameOutbox _outbox = new(
        connection.Transport.Output,
        new UnreadLimit(UnreadLimit.OfClients, connection.CloseAsUnread),
        memory
    );

    private TaskCompletionSource? _room;
    private Task _lastRepetition = Task.CompletedTask;
    private int _inFlight;
    private int _longPolls;
    private ulong _greetedHistory;
    private Requester _client = new(new ClientIdentity(null, null, ""));

    private int InFlightLimit => memory.IsScarce ? MaxInFlightIfScarce : MaxInFlight;

    /// <summary>Serves requests until the connection ends.</summary>
    /// <exception cref="InvalidDataException">The client sent an invalid request.</exception>
    public async Task RunAsync()
    {
        try
        {
            if (await IsGreetedAsync().ConfigureAwait(false))
            {
                await ServeAllAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            _outbox.End();
        }
    }

    private async Task<bool> IsGreetedAsync()
    {
        using var deadline = new CancellationTokenSource(GreetingTimeout);
        while (true)
        {
            ReadResult read = await _input.ReadAsync(deadline.Token).ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            bool isWhole = FrameStream.TryTake(ref buffer, RequestStream.LongestGreeting, out byte[] frame);
            _input.AdvanceTo(buffer.Start, isWhole ? buffer.Start : buffer.End);
            if (isWhole)
            {
                await SocketPoller.LeaveAsync();
                return IsAuthorized(RequestFrame.Read(frame));
            }

            if (read.IsCompleted || read.IsCanceled)
            {
                return false;
            }
        }
    }

    private bool IsAuthorized(RequestFrame greeting)
    {
        if (greeting.Kind != RequestKind.Greeting)
        {
            throw new InvalidDataException("it does not begin with a greeting");
        }

        string? token = greeting.Payload.IsEmpty ? null : Encoding.UTF8.GetString(greeting.Payload.Span);
        ClientIdentity identity = connection.Identify(token);
        if (!((ClientFeatures)greeting.Group).HasFlag(ClientFeatures.Required))
        {
            identity = identity with { Refusal = OlderClient };
        }

        _client = new Requester(identity, connection.Closed);
        _greetedHistory = pipeline.HistoryId;
        ReplyFrame reply = pipeline.Greet(_client, greeting, out TokenRecord? bearer);
        bool isAuthorized = reply.Refusal is null;
        if (isAuthorized && bearer is not null && !connection.TryClaim($"token '{bearer.Name}'"))
        {
            // The client tries another node. Without a reply, it would blame its certificate.
            _outbox.Send(new ReplyFrame(greeting.Id, new ShardReply { Status = ShardStatus.Overloaded }));
            return false;
        }

        _outbox.Send(reply);
        return isAuthorized;
    }

    private async Task ServeAllAsync()
    {
        for (long incomplete = 0; ; )
        {
            ReadResult read = await _input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (StartBatches(ref buffer) is { } request)
            {
                if (request.Kind == RequestKind.Greeting)
                {
                    throw new InvalidDataException("it sent a second greeting");
                }

                await SocketPoller.LeaveAsync();
                await _outbox.WaitForCapacityAsync().ConfigureAwait(false);
                if (_outbox.HasEnded)
                {
                    // A closed queue never fills up, so nothing would slow down the remaining requests.
                    return;
                }

                if (request.Kind == RequestKind.Topology || IsWatch(request))
                {
                    Interlocked.Increment(ref _longPolls);
                    _ = AnswerAsync(request, isLongPoll: true);
                    continue;
                }

                await RoomAsync().ConfigureAwait(false);
                Interlocked.Increment(ref _inFlight);
                _ = AnswerAsync(request, isLongPoll: false);
            }

            memory.Add(buffer.Length - incomplete);
            incomplete = buffer.Length;
            _input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return;
            }
        }
    }

    /// <summary>Starts the reads and writes that need not wait. The threads of their groups are woken once, for all of them.</summary>
    /// <returns>The first other request; null if the buffer has no further one.</returns>
    private RequestFrame? StartBatches(ref ReadOnlySequence<byte> buffer)
    {
        using WakeBatch wakes = WakeBatch.Begin();
        while (FrameStream.TryTake(ref buffer, RequestStream.LongestRequest, out byte[] frame))
        {
            RequestFrame request = RequestFrame.Read(frame);
            bool isBatch = request.Kind == RequestKind.Write || (IsRead(request) && !IsWatch(request));
            bool hasRoom = Volatile.Read(ref _inFlight) < InFlightLimit && _outbox.WaitForCapacityAsync().IsCompleted && !_outbox.HasEnded;
            if (!isBatch || !hasRoom)
            {
                return request;
            }

            Interlocked.Increment(ref _inFlight);
            _ = AnswerAsync(request, isLongPoll: false);
        }

        return null;
    }

    private static bool IsWatch(RequestFrame request) => IsRead(request) && RequestCount.IsLongPoll(request.Payload.Span);

    private static bool IsRead(RequestFrame request) => request.Kind is RequestKind.LinearizableQuery or RequestKind.LocalQuery;

    private static ReplyFrame Overloaded(RequestFrame request) =>
        new(request.Id, new ShardReply { Status = ShardStatus.Overloaded, Message = "The connection has too many pending replies." });

    private async Task AnswerAsync(RequestFrame request, bool isLongPoll)
    {
        memory.Add(request.Payload.Length);
        try
        {
            // Without the shard map a client cannot write, so it gets the present one if there is no room to wait.
            ReplyFrame reply =
                !isLongPoll || _longPolls <= MaxLongPolls ? await ServeAsync(request).ConfigureAwait(false)
                : request.Kind == RequestKind.Topology ? await ServeAsync(request with { TimeoutMs = 0 }).ConfigureAwait(false)
                : Overloaded(request);
            if ((isLongPoll || IsRead(request)) && _outbox.IsFull)
            {
                reply = isLongPoll ? Overloaded(request) : await ReadAgainAsync(request).ConfigureAwait(false);
            }

            GreetAgainInNewHistory();
            _outbox.SendAfterPendingWork(reply);
        }
        catch (Exception e)
        {
            // An unexpected exception affects only this request.
            connection.ReportFailure(e);
            _outbox.Send(
                new ReplyFrame(
                    request.Id,
                    new ShardReply
                    {
                        Status = ShardStatus.OutcomeUnknown,
                        Message = $"The request failed on the node ({e.Message.ReplaceLineEndings(" ")}).",
                    }
                )
            );
        }
        finally
        {
            memory.Add(-request.Payload.Length);
            if (isLongPoll)
            {
                Interlocked.Decrement(ref _longPolls);
            }
            else if (Interlocked.Decrement(ref _inFlight) < InFlightLimit)
            {
                Volatile.Read(ref _room)?.TrySetResult();
            }
        }
    }

    /// <summary>The client has to know a history before it gets a reply of it. Concurrent replies may each send the greeting.</summary>
    private void GreetAgainInNewHistory()
    {
        ulong history = pipeline.HistoryId;
        if (history != Volatile.Read(ref _greetedHistory))
        {
            _outbox.Send(pipeline.Greet(_client, RequestFrame.Greeting(token: null), out _));
            Volatile.Write(ref _greetedHistory, history);
        }
    }

    /// <summary>
    /// Repeats a read after the client has received its pending replies, one request at a time. Otherwise, the node would keep
    /// dozens of large replies in memory for a client that reads slowly or not at all.
    /// </summary>
    private async ValueTask<ReplyFrame> ReadAgainAsync(RequestFrame request)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastRepetition, done.Task).ConfigureAwait(false);
        try
        {
            await _outbox.WaitForCapacityAsync().ConfigureAwait(false);
            return _outbox.HasEnded || connection.Closed.IsCancellationRequested
                ? new ReplyFrame(request.Id, new ShardReply { Status = ShardStatus.Unavailable })
                : await ServeAsync(request).ConfigureAwait(false);
        }
        finally
        {
            done.SetResult();
        }
    }

    /// <summary>
    /// Waits while the maximum number of requests is running. Only the caller starts requests, so one completion is enough to
    /// continue.
    /// </summary>
    private ValueTask RoomAsync()
    {
        if (Volatile.Read(ref _inFlight) < InFlightLimit)
        {
            return ValueTask.CompletedTask;
        }

        var made = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref _room, made);
        return Volatile.Read(ref _inFlight) < InFlightLimit ? ValueTask.CompletedTask : new ValueTask(made.Task);
    }

    private ValueTask<ReplyFrame> ServeAsync(RequestFrame request) => pipeline.ServeAsync(_client, request);
}
