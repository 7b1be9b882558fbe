using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Lattice.Node.Calls;
using Lattice.Node.Peers;
using Lattice.Protocol.Streams;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>The requests of the peer channel. Raft's frames take the network of the simulator directly.</summary>
internal sealed class SimulatedConnector(Silos silos, SimulatedNode self) : IPeerConnector
{
    public string Address => SimulatedNode.AddressOf(self.Id);

    public Task<FrameConnection?> ConnectAsync(EndPoint peer, ReadOnlyMemory<byte> beginning) => throw new NotSupportedException();

    public Task<byte[]> AskAsync(EndPoint peer, ReadOnlyMemory<byte> beginning, CancellationToken deadline) =>
        silos
            .CallAsync(
                self,
                silos.Find(((IPEndPoint)peer).Port),
                node => ServeAsync(node, beginning),
                Timeout.InfiniteTimeSpan,
                new SocketException((int)SocketError.ConnectionRefused)
            )
            .WaitAsync(deadline);

    private static async Task<byte[]> ServeAsync(SimulatedNode node, ReadOnlyMemory<byte> beginning)
    {
        var reply = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var request = PipeReader.Create(new ReadOnlySequence<byte>(beginning[NodeStream.GreetedMark.Length..]));
        await node.Get<PeerListener>().ServeAsync(new Connection(request, reply.Writer), isGreeted: true, remote: null);
        await reply.Writer.CompleteAsync();
        return await FrameStream.TakeOneAsync(reply.Reader, NodeStream.LongestFrame)
            ?? throw new IOException("The peer closed the connection.");
    }

    private sealed record Connection(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
