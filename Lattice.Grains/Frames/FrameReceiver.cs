using System.Buffers;
using System.IO.Pipelines;
using Lattice.Core.Hosting;
using Lattice.Core.Replication;
using Lattice.Grains.Streams;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Messaging;

namespace Lattice.Grains.Frames;

/// <summary>
/// Receives frames from other nodes: over connections to the silo port that start as a <see cref="NodeStream"/>, and as Orleans
/// calls. Earlier middleware has authenticated these connections.
/// </summary>
public sealed partial class FrameReceiver(
    ReplicaHost host,
    PeerLinks links,
    PeerRoutes peers,
    DuplicateNodes duplicates,
    SystemGroup system,
    ILogger<FrameReceiver> logger
) : IConnectionMiddleware
{
    // Maximum size of a record of the system group with its key.
    private const int MaxQuestionBytes = 2 << 20;

    /// <summary>Passes a frame to the replicas.</summary>
    public void Take(ReadOnlyMemory<byte> frame)
    {
        // Counts only known nodes, since a corrupt frame can contain any sender.
        links.Find(FrameCodec.SenderOf(frame.Span))?.Received(frame.Length);
        host.Receive(frame);
    }

    /// <inheritdoc/>
    public async Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next)
    {
        PipeReader input = context.Transport.Input;
        bool isGreeted = false;
        if (!await FrameStream.TakeMarkAsync(input, NodeStream.Mark).ConfigureAwait(false))
        {
            isGreeted = await FrameStream.TakeMarkAsync(input, NodeStream.GreetedMark).ConfigureAwait(false);
            if (!isGreeted)
            {
                await next(context).ConfigureAwait(false);
                return;
            }
        }

        try
        {
            if (!isGreeted || await ReadGreetingAsync(context).ConfigureAwait(false))
            {
                await TakeAllAsync(input).ConfigureAwait(false);
            }
        }
        catch (InvalidDataException e)
        {
            LogNoFrames(context.RemoteEndPoint, e.Message);
        }
        catch (Exception e) when (e is IOException or ConnectionResetException or ConnectionAbortedException)
        {
            // The peer is gone or reconnects. Raft resends lost frames.
            return;
        }
    }

    /// <summary>Reads the greeting and responds to its request, if any. Returns whether frames follow.</summary>
    private async ValueTask<bool> ReadGreetingAsync(ConnectionContext context)
    {
        PipeReader input = context.Transport.Input;
        if (await FrameStream.TakeOneAsync(input, NodeGreeting.MaxBytes).ConfigureAwait(false) is not { } frame)
        {
            return false;
        }

        NodeGreeting greeting = NodeGreeting.Decode(frame);
        if ((peers.Check(greeting) ?? await duplicates.CheckAsync(greeting).ConfigureAwait(false)) is { } problem)
        {
            LogNoPeer(context.RemoteEndPoint, problem);
            return false;
        }

        peers.Accept(greeting);
        if (greeting.Asks && await FrameStream.TakeOneAsync(input, MaxQuestionBytes).ConfigureAwait(false) is { } question)
        {
            FrameStream.Write(context.Transport.Output, await system.AnswerAsync(question).ConfigureAwait(false));
            await context.Transport.Output.FlushAsync().ConfigureAwait(false);
        }

        return !greeting.Asks;
    }

    private async Task TakeAllAsync(PipeReader input)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> buffer = read.Buffer;
            while (FrameStream.TryTake(ref buffer, NodeStream.LongestFrame, out byte[] frame))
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
    private partial void LogNoFrames(System.Net.EndPoint? remote, string problem);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A connection from {Remote} was closed: {Problem}")]
    private partial void LogNoPeer(System.Net.EndPoint? remote, string problem);
}
