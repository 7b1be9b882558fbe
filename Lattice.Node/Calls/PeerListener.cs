using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Lattice.Core.Histories;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Core.Threading;
using Lattice.Node.Operations;
using Lattice.Node.Peers;
using Lattice.Node.Routing;
using Lattice.Node.Status;
using Lattice.Node.Tokens;
using Lattice.Node.Withdrawals;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Microsoft.Extensions.Logging;

namespace Lattice.Node.Calls;

/// <summary>The receiving end of the peer channel: frames of Raft, and the requests that must work without a majority.</summary>
internal sealed partial class PeerListener(
    ReplicaHost host,
    PeerLinks links,
    PeerRoutes peers,
    DuplicateNodes duplicates,
    ProtectionGuard protections,
    GroupRoutes system,
    MajorityRecovery recovery,
    NodeStatusSource status,
    StatusCollector cluster,
    JointStop stop,
    StartNotices starts,
    WithdrawalExchange withdrawals,
    ILogger<PeerListener> logger
) : IPeerListener
{
    // Maximum size of a record of the system group with its key.
    private const int MaxRequestBytes = 2 << 20;

    /// <summary>Passes a frame to the replicas.</summary>
    public void Take(ReadOnlyMemory<byte> frame)
    {
        // Counts only known nodes, since a corrupt frame can contain any sender.
        links.Find(FrameCodec.SenderOf(frame.Span))?.Received(frame.Length);
        host.Receive(frame);
    }

    public async Task ServeAsync(IDuplexPipe connection, bool isGreeted, EndPoint? remote)
    {
        try
        {
            if (!isGreeted || await ReadGreetingAsync(connection, remote).ConfigureAwait(false))
            {
                await TakeAllAsync(connection.Input).ConfigureAwait(false);
            }
        }
        catch (InvalidDataException e)
        {
            LogNoFrames(remote, e.Message);
        }
    }

    /// <summary>Reads the greeting and responds to its request, if any. Returns whether frames follow.</summary>
    private async ValueTask<bool> ReadGreetingAsync(IDuplexPipe connection, EndPoint? remote)
    {
        PipeReader input = connection.Input;
        if (await FrameStream.TakeOneAsync(input, PeerGreeting.MaxBytes).ConfigureAwait(false) is not { } frame)
        {
            return false;
        }

        await SocketPoller.LeaveAsync();
        PeerGreeting greeting = PeerGreeting.Decode(frame);
        string? problem = peers.Check(greeting)
            ?? await duplicates.CheckAsync(greeting).ConfigureAwait(false)
            ?? protections.StopIfUnprotected(greeting);
        if (problem is not null)
        {
            LogNoPeer(remote, problem);
            return false;
        }

        peers.Accept(greeting);
        if (greeting.Asks && await FrameStream.TakeOneAsync(input, MaxRequestBytes).ConfigureAwait(false) is { } request)
        {
            await SocketPoller.LeaveAsync();
            FrameStream.Write(connection.Output, await AnswerAsync(greeting, request).ConfigureAwait(false));
            await connection.Output.FlushAsync().ConfigureAwait(false);
        }

        return !greeting.Asks;
    }

    private async Task<byte[]> AnswerAsync(PeerGreeting greeting, ReadOnlyMemory<byte> request)
    {
        if (greeting.History != 0 && !History.Match(greeting.History, host.HistoryId))
        {
            // Neither node may use the other's records or status. Their frames settle which history goes on.
            return [(byte)OutcomeKind.NotLeader];
        }

        var kind = (PeerRequest)request.Span[0];
        ReadOnlyMemory<byte> body = request[1..];
        Outcome outcome = kind switch
        {
            PeerRequest.Read or PeerRequest.Write or PeerRequest.WriteHere => await system.AnswerAsync(kind, body).ConfigureAwait(false),
            PeerRequest.Describe or PeerRequest.ValidTokens => recovery.Answer(kind, body.Span),
            PeerRequest.ForceElection when body.Length == sizeof(uint) => recovery.Answer(kind, body.Span),
            PeerRequest.Status => new Outcome(OutcomeKind.Done, CallCodec.Encode(status.Get()), 0),
            PeerRequest.ClusterStatus => new Outcome(
                OutcomeKind.Done,
                CallCodec.Encode(await cluster.GetAsync((int)PeerGreeting.Timeout.TotalMilliseconds / 2).ConfigureAwait(false)),
                0
            ),
            PeerRequest.NeedsMajority or PeerRequest.WritesStates => stop.Answer(kind),
            PeerRequest.Protections => new Outcome(OutcomeKind.Done, host.Protections.Value, 0),
            PeerRequest.Withdrawals => await withdrawals.AnswerAsync(body).ConfigureAwait(false),
            PeerRequest.Starting => starts.Note(body.Span),
            PeerRequest.History when host.Catalog.IsBootstrapped && !host.History.HasEnded => new Outcome(
                OutcomeKind.Done,
                BitConverter.GetBytes(host.HistoryId),
                0
            ),
            _ => Outcome.Failed(OutcomeKind.Malformed),
        };
        return [(byte)outcome.Kind, .. outcome.Result.Span];
    }

    private async Task TakeAllAsync(PipeReader input)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (FrameStream.TryTake(ref buffer, NodeProtocol.LongestFrame, out byte[] frame))
            {
                Take(frame);
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
            {
                return;
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A connection from {Remote} was closed: {Problem}. "
            + "The peer is not a node of this version, or its memory or network corrupts data"
    )]
    private partial void LogNoFrames(EndPoint? remote, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A connection from {Remote} was closed: {Problem}")]
    private partial void LogNoPeer(EndPoint? remote, string problem);
}
