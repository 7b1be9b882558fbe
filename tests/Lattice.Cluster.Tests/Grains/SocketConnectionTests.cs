using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Grains.Abstractions.Connections;
using Lattice.Node.Peers;
using Lattice.Protocol.Streams;

namespace Lattice.Cluster.Tests.Grains;

/// <summary>Connections between nodes whose peer reads late or never.</summary>
public sealed class SocketConnectionTests : IDisposable
{
    private const int FrameBytes = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly Socket _near = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _far;

    public SocketConnectionTests()
    {
        using var listener = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        _near.Connect(listener.LocalEndPoint!);
        _far = listener.Accept();
    }

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
    }

    [Fact]
    public async Task Frames_arrive_complete_and_once_when_the_peer_reads_late()
    {
        await using var link = new SocketConnection(_near);
        var connection = new FrameConnection(_near, link.Transport.Output);
        byte[][] frames = [.. Enumerable.Range(1, 30).Select(i => Enumerable.Repeat((byte)i, FrameBytes + i).ToArray())];
        Task sending = SendAllAsync();
        Assert.False(sending.IsCompleted);

        PipeReader input = PipeReader.Create(new NetworkStream(_far));
        foreach (byte[] sent in frames)
        {
            byte[] arrived = await ReadAsync(input);
            Assert.True(sent.AsSpan().SequenceEqual(arrived), $"Frame {sent[0]} did not arrive as it was.");
        }

        await sending.WaitAsync(Timeout);

        async Task SendAllAsync()
        {
            foreach (byte[] frame in frames)
            {
                await connection.SendAsync(frame);
            }
        }
    }

    [Fact]
    public async Task Closing_a_connection_does_not_wait_for_a_peer_that_reads_nothing()
    {
        await using var link = new SocketConnection(_near);
        PipeWriter output = link.Transport.Output;
        output.Write(new byte[32 * FrameBytes]);
        Task<FlushResult> flushing = output.FlushAsync().AsTask();
        Assert.False(flushing.IsCompleted);
        output.CancelPendingFlush();
        Assert.True((await flushing.WaitAsync(Timeout)).IsCanceled);

        await Task.Run(() => output.Complete()).WaitAsync(Timeout);
    }

    [Fact]
    public async Task Orleans_can_close_a_connection_whose_pipes_are_completed()
    {
        await using var link = new SocketConnection(_near);
        await link.Transport.Output.WriteAsync(new byte[1]);
        _far.Send(new byte[1]);
        await link.Transport.Input.ReadAsync();
        await link.Transport.Input.CompleteAsync();
        await link.Transport.Output.CompleteAsync();

        link.Transport.Input.CancelPendingRead();
        link.Transport.Output.CancelPendingFlush();
        link.Abort();

        Assert.True(_near.SafeHandle.IsClosed);
    }

    private static async Task<byte[]> ReadAsync(PipeReader input)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync().AsTask().WaitAsync(Timeout);
            ReadOnlySequence<byte> buffer = read.Buffer;
            bool isWhole = FrameStream.TryTake(ref buffer, 2 * FrameBytes, out byte[] frame);
            input.AdvanceTo(buffer.Start, isWhole ? buffer.Start : buffer.End);
            if (isWhole)
            {
                return frame;
            }

            Assert.False(read.IsCompleted, "The connection ended.");
        }
    }
}
