using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Protocol.Streams;

namespace Lattice.Cluster.Tests.Harness;

/// <summary>A client that sends whatever the test wants.</summary>
internal sealed class RawConversation : IDisposable
{
    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly NetworkStream _stream;
    private readonly PipeReader _input;

    public RawConversation(IPEndPoint gateway, IPAddress? from = null)
    {
        if (from is not null)
        {
            _socket.Bind(new IPEndPoint(from, 0));
        }
        _socket.Connect(gateway);
        _stream = new NetworkStream(_socket);
        _input = PipeReader.Create(_stream);
        Send(RequestStream.Mark.Span);
    }

    public void Send(ReadOnlySpan<byte> bytes) => _stream.Write(bytes);

    public void Send(params RequestFrame[] frames)
    {
        var framed = new ArrayBufferWriter<byte>();
        foreach (RequestFrame frame in frames)
        {
            byte[] bytes = new byte[frame.Length];
            frame.WriteTo(bytes);
            FrameStream.Write(framed, bytes);
        }

        Send(framed.WrittenSpan);
    }

    /// <summary>The next reply; null: the node closed the connection.</summary>
    public async Task<ReplyFrame?> ReadAsync()
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (true)
        {
            ReadResult read;
            try
            {
                read = await _input.ReadAsync(deadline.Token);
            }
            catch (IOException)
            {
                return null;
            }

            ReadOnlySequence<byte> buffer = read.Buffer;
            bool isWhole = FrameStream.TryTake(ref buffer, RequestStream.LongestReply, out byte[] frame);
            _input.AdvanceTo(buffer.Start, isWhole ? buffer.Start : buffer.End);
            if (isWhole || read.IsCompleted)
            {
                return isWhole ? ReplyFrame.Read(frame) : null;
            }
        }
    }

    public void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
    }
}
