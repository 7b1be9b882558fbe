using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Grains;
using Lattice.Protocol.Streams;

namespace Lattice.Cluster.Tests.Harness;

/// <summary>A proxy between clients and a node that changes the greetings, so that one side looks like an earlier version.</summary>
internal sealed class GreetingLink : IDisposable
{
    private const int FeaturesAndOwnerBytes = 2 * sizeof(uint);

    private readonly TcpListener _listener;
    private readonly IPEndPoint _node;
    private readonly Func<RequestFrame, RequestFrame> _ofClient;
    private readonly Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> _ofNode;

    private GreetingLink(string node, Func<RequestFrame, RequestFrame> ofClient, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> ofNode)
    {
        (_ofClient, _ofNode) = (ofClient, ofNode);
        _node = IPEndPoint.Parse(node);

        // Orleans works only through the node's own port.
        _listener = new TcpListener(Ports.OtherLoopback, _node.Port);
        _listener.Start();
        _ = AcceptAsync();
    }

    public string Address => _listener.LocalEndpoint.ToString()!;

    /// <summary>The node's greeting ends before its features, as that of version 0.2.0.</summary>
    public static GreetingLink ToOlderNode(string node) =>
        new(node, static greeting => greeting, static greeting => Alone(greeting).AsMemory(..^FeaturesAndOwnerBytes));

    /// <summary>Clients look like those of version 0.5.0, which follow slots but no histories.</summary>
    public static GreetingLink FromOlderClient(string node) =>
        new(node, static greeting => greeting with { Group = 1 }, static reply => reply);

    /// <summary>Clients learn of no other gateways.</summary>
    public static GreetingLink ToOneNode(string node) => new(node, static greeting => greeting, static greeting => Alone(greeting));

    public void Dispose() => _listener.Dispose();

    private static byte[] Alone(ReadOnlyMemory<byte> greeting)
    {
        NodeGreeting read = NodeGreeting.Decode(greeting);
        var alone = new ClusterTopology
        {
            Name = read.Topology.Name,
            ClusterId = read.Topology.ClusterId,
            Slots = read.Topology.Slots,
            Gateways = [],
        };
        return new NodeGreeting(read.Node, alone, read.Features).Encode();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync());
        }
    }

    private async Task ForwardAsync(TcpClient client)
    {
        using (client)
        using (var server = new TcpClient { NoDelay = true })
        {
            client.NoDelay = true;
            byte[] opening = new byte[RequestStream.Mark.Length];
            await client.GetStream().ReadExactlyAsync(opening);
            await server.ConnectAsync(_node);
            await server.GetStream().WriteAsync(opening);
            var requests = PipeReader.Create(client.GetStream());
            var replies = PipeReader.Create(server.GetStream());
            if (opening.AsSpan().SequenceEqual(RequestStream.Mark.Span))
            {
                await SendAsync(server.GetStream(), _ofClient(RequestFrame.Read(await TakeAsync(requests))));
                ReplyFrame greeting = ReplyFrame.Read(await TakeAsync(replies));
                var changed = new ShardReply
                {
                    Status = greeting.Reply.Status,
                    Message = greeting.Reply.Message,
                    Payload = _ofNode(greeting.Reply.Payload),
                };
                await SendAsync(client.GetStream(), greeting with { Reply = changed });
            }

            await Task.WhenAny(requests.CopyToAsync(server.GetStream()), replies.CopyToAsync(client.GetStream()));
        }
    }

    private static async Task<byte[]> TakeAsync(PipeReader reader)
    {
        while (true)
        {
            ReadResult read = await reader.ReadAsync();
            ReadOnlySequence<byte> buffer = read.Buffer;
            bool isWhole = FrameStream.TryTake(ref buffer, RequestStream.LongestReply, out byte[] frame);
            reader.AdvanceTo(buffer.Start, isWhole ? buffer.Start : buffer.End);
            if (isWhole)
            {
                return frame;
            }
        }
    }

    private static ValueTask SendAsync<T>(NetworkStream to, T frame)
        where T : IFrame
    {
        byte[] bytes = new byte[frame.Length];
        frame.WriteTo(bytes);
        var framed = new ArrayBufferWriter<byte>();
        FrameStream.Write(framed, bytes);
        return to.WriteAsync(framed.WrittenMemory);
    }
}
