using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Lattice.Protocol.Tls;

namespace Lattice.Client.Core.Gateways;

/// <summary>
/// A connection for reads, writes and calls. It avoids several thread switches of an Orleans call at either end. Continuations of
/// reads and writes run on the thread that reads the answers, so callers' code must not run there.
/// </summary>
internal sealed class RequestConnection(Socket socket, ConnectionActivity activity) : IDisposable
{
    private readonly ConcurrentDictionary<ulong, TaskCompletionSource<ShardReply>> _waiting = [];
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private FrameOutbox? _outbox;
    private ulong _lastId;
    private volatile bool _hasEnded;
    private volatile string? _tlsProblem;
    private volatile HistoryIds? _laterHistory;
    private ClusterTopology? _greeted;

    /// <summary>Completes when the connection has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>The node's greeting, with which the connection is opened.</summary>
    public NodeGreeting Greeting { get; private set; } = null!;

    /// <summary>The node is shutting down: until this time, other gateways are preferred.</summary>
    public long AvoidUntil { get; set; }

    /// <summary>The node's history as of its last reply.</summary>
    public HistoryIds History => _laterHistory ?? Greeting.History;

    /// <summary>Called when the node has entered another history, before any reply of that one is returned.</summary>
    public Action<HistoryIds>? OnHistory { get; set; }

    /// <summary>Connects to a gateway.</summary>
    /// <param name="gateway">The resolved address.</param>
    /// <param name="token">The access token; null for none.</param>
    /// <param name="tls">TLS; null for an unencrypted connection.</param>
    /// <param name="activity">Records when bytes move.</param>
    /// <param name="deadline">Cancels the attempt.</param>
    /// <param name="order">The call for a node of a standby, which answers it with its status; empty: none.</param>
    /// <returns>The connection; null if the node closed it without a greeting.</returns>
    /// <exception cref="SocketException">The address refuses connections or is unreachable.</exception>
    /// <exception cref="LatticeAccessException">The node rejects this client.</exception>
    /// <exception cref="StandbyReplyException">The node belongs to a standby.</exception>
    public static async Task<RequestConnection?> OpenAsync(
        IPEndPoint gateway,
        string? token,
        TlsHandshake? tls,
        ConnectionActivity activity,
        CancellationToken deadline,
        ReadOnlyMemory<byte> order = default
    )
    {
        var socket = new Socket(gateway.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        var connection = new RequestConnection(socket, activity);
        try
        {
            await ReaderThreadStream.ConnectAsync(socket, gateway).WaitAsync(deadline).ConfigureAwait(false);
        }
        catch
        {
            connection.Dispose();
            throw;
        }

        try
        {
            Task<ShardReply> greeting = connection.AddPending(0);
            _ = connection.RunAsync(token, tls);
            ShardReply answer = await greeting.WaitAsync(deadline).ConfigureAwait(false);
            if (answer.Status == ShardStatus.Ok)
            {
                connection.Greeting = ReadGreeting(answer.Payload, gateway);
                connection._greeted = connection.Greeting.Topology;
                return connection;
            }

            if (answer.Status == ShardStatus.Unavailable)
            {
                if (!order.IsEmpty && !answer.Payload.IsEmpty)
                {
                    var call = new ShardRequest { Payload = order };
                    answer = await connection.SendAsync(RequestKind.Call, 0, call).WaitAsync(deadline).ConfigureAwait(false);
                }

                throw new StandbyReplyException(answer.Message, answer.Payload);
            }
        }
        catch (LatticeUnavailableException) when (connection._tlsProblem is { } problem)
        {
            connection.Dispose();
            throw ClientTls.Failure(gateway.ToString(), problem);
        }
        catch (Exception e) when (e is LatticeUnavailableException or SocketException)
        {
            // The node is stopping, has too many connections, or requires TLS.
        }
        catch
        {
            connection.Dispose();
            throw;
        }

        connection.Dispose();
        return null;
    }

    /// <summary>Makes a call to the node.</summary>
    /// <exception cref="LatticeRequestException">The arguments are too large. Nothing was done.</exception>
    /// <exception cref="LatticeUnavailableException">The connection has ended. The call may have been executed.</exception>
    /// <exception cref="LatticeAccessException">The node rejects this call.</exception>
    public async Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments, TimeSpan timeout)
    {
        byte[] payload = new CallRequest(call.Name, CallCodec.Encode(arguments)).Encode();
        if (payload.Length > CallRequest.MaxBytes)
        {
            throw new LatticeRequestException(RefusalReason.Malformed, CallRequest.TooLarge(payload.Length));
        }

        int timeoutMs = (int)Math.Min(timeout.TotalMilliseconds, int.MaxValue);
        ShardReply reply = await SendAsync(RequestKind.Call, 0, new ShardRequest { Payload = payload, TimeoutMs = timeoutMs })
            .ConfigureAwait(false);
        return reply.Status switch
        {
            ShardStatus.Ok => CallCodec.Decode<TResult>(reply.Payload),
            ShardStatus.Malformed => throw new LatticeRequestException(RefusalReason.Malformed, reply.Message),
            _ => throw CallFailure.ExceptionOf(reply),
        };
    }

    /// <summary>Returns the topology: first that of the greeting, then the current one.</summary>
    public Task<ClusterTopology> TopologyAsync() =>
        Interlocked.Exchange(ref _greeted, null) is { } greeted ? Task.FromResult(greeted) : NextTopologyAsync(knownMap: 0, waitMs: 0);

    /// <inheritdoc cref="IGateway.NextTopologyAsync"/>
    /// <exception cref="LatticeUnavailableException">The connection has ended, or is overloaded.</exception>
    /// <exception cref="LatticeAccessException">The node rejects this client.</exception>
    public async Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs)
    {
        _greeted = null;
        byte[] payload = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(payload, knownMap);
        ShardReply reply = await SendAsync(RequestKind.Topology, 0, new ShardRequest { Payload = payload, TimeoutMs = waitMs })
            .ConfigureAwait(false);
        return reply.Status == ShardStatus.Ok
            ? NodeGreeting.Decode(reply.Payload).Topology
            : throw new LatticeUnavailableException(reply.Message);
    }

    /// <summary>Sends a request to a group or to the node.</summary>
    /// <exception cref="LatticeUnavailableException">The connection has ended. The request may have been executed.</exception>
    /// <exception cref="LatticeAccessException">The node rejects this request.</exception>
    public Task<ShardReply> SendAsync(RequestKind kind, uint group, ShardRequest request)
    {
        var frame = new RequestFrame(
            Interlocked.Increment(ref _lastId),
            kind,
            group,
            request.TimeoutMs,
            ClientActivity.Caller,
            request.Payload
        );
        if (frame.Length > RequestStream.LongestRequest)
        {
            return Task.FromResult(
                new ShardReply
                {
                    Status = ShardStatus.Malformed,
                    Message =
                        $"The request has {frame.Length} bytes, but nodes accept at most {RequestStream.LongestRequest}. "
                        + "Nothing was done. Send fewer or smaller commands in one batch.",
                }
            );
        }

        // Requests to the node may continue in the application's code. Batches have continuations of their own.
        Task<ShardReply> answer = AddPending(
            frame.Id,
            kind is RequestKind.Call or RequestKind.Topology ? TaskCreationOptions.RunContinuationsAsynchronously : TaskCreationOptions.None
        );
        _outbox!.Send(frame);
        return answer;
    }

    /// <summary>Returns the exception for a request that its token did not permit; null for any other reply.</summary>
    public static LatticeException? RejectionIn(ReplyFrame frame)
    {
        if (frame.Refusal is not { } refusal)
        {
            return null;
        }

        HashSet<int>? rejected = RejectedRequests.Decode(frame.Reply.Payload);
        return refusal is AccessRefusal.BytesQuota or AccessRefusal.RequestQuota
            ? new LatticeQuotaException(refusal, frame.Reply.Message) { Rejected = rejected }
            : new LatticeAccessException(refusal, frame.Reply.Message) { Rejected = rejected };
    }

    /// <summary>Closes the connection. Requests in flight fail.</summary>
    public void Dispose()
    {
        socket.Dispose();
        End(new IOException("The client closed the connection."));
    }

    private static NodeGreeting ReadGreeting(ReadOnlyMemory<byte> bytes, IPEndPoint gateway)
    {
        try
        {
            return NodeGreeting.Decode(bytes);
        }
        catch (WireFormatException e)
        {
            string message = $"The node at {gateway} runs a version that this client does not support. Upgrade the cluster first.";
            throw new LatticeAccessException(refusal: null, message, e);
        }
    }

    private Task<ShardReply> AddPending(ulong id, TaskCreationOptions options = TaskCreationOptions.None)
    {
        var done = new TaskCompletionSource<ShardReply>(options);
        _waiting[id] = done;
        if (_hasEnded)
        {
            // End() may have failed the waiting requests before this one was added.
            End(null);
        }

        return done.Task;
    }

    private async Task RunAsync(string? token, TlsHandshake? tls)
    {
        try
        {
            using (socket)
            {
                var transport = DuplexPipe.Of(new ReaderThreadStream(socket), useZeroByteReads: false);
                await (
                    tls?.ConnectAsync(transport, encrypted => RunProtocolAsync(encrypted, token), isClient: true, why => _tlsProblem = why)
                    ?? RunProtocolAsync(transport, token)
                ).ConfigureAwait(false);
            }

            End(null);
        }
        catch (Exception e)
        {
            // Fails all waiting requests.
            End(e);
        }
    }

    private async Task RunProtocolAsync(IDuplexPipe pipes, string? token)
    {
        var transport = new ObservedTransport(pipes, activity);
        _outbox = new FrameOutbox(transport.Output);
        await transport.Output.WriteAsync(RequestStream.Mark).ConfigureAwait(false);
        _outbox.Send(RequestFrame.Greeting(token));
        PipeReader input = transport.Input;
        while (true)
        {
            ReadResult read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (FrameStream.TryTake(ref buffer, RequestStream.LongestReply, out byte[] frame))
            {
                Take(ReplyFrame.Read(frame));
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return;
            }
        }
    }

    private void Take(ReplyFrame frame)
    {
        if (!_waiting.TryRemove(frame.Id, out TaskCompletionSource<ShardReply>? done))
        {
            if (frame is { Id: 0, Refusal: null, Reply.Status: ShardStatus.Ok })
            {
                var greeting = NodeGreeting.Decode(frame.Reply.Payload);
                OnHistory?.Invoke(greeting.History);
                _laterHistory = greeting.History;
            }

            return;
        }

        if (RejectionIn(frame) is { } rejection)
        {
            done.TrySetException(rejection);
        }
        else
        {
            done.TrySetResult(frame.Reply);
        }
    }

    private void End(Exception? why)
    {
        _hasEnded = true;
        _outbox?.End();
        foreach ((ulong id, _) in _waiting)
        {
            if (_waiting.TryRemove(id, out TaskCompletionSource<ShardReply>? done))
            {
                done.TrySetException(new LatticeUnavailableException("The connection to the node was lost.", why));
            }
        }

        _ended.TrySetResult();
    }
}
