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

    public Task<byte[]> AskAsync(EndPoint peer, ReadOnlyMemory<byte> beginning, CancellationToken deadline)
    {
        int node = ((IPEndPoint)peer).Port;
        return self.Process.Alive ? SendAsync(self, node, beginning).WaitAsync(deadline) : AskAtStart(node, beginning);
    }

    /// <summary>A start is one event and cannot wait. So it gets the answer to the request of the previous start.</summary>
    private Task<byte[]> AskAtStart(int node, ReadOnlyMemory<byte> beginning)
    {
        _ = KeepAnswerAsync();
        return silos.LateAnswers.Remove((self.Id, node), out byte[]? answer)
            ? Task.FromResult(answer)
            : Task.FromException<byte[]>(new IOException("The peer has not answered yet."));

        async Task KeepAnswerAsync()
        {
            Task<byte[]> asked = SendAsync(from: null, node, beginning);
            await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (asked.IsCompletedSuccessfully)
            {
                silos.LateAnswers[(self.Id, node)] = await asked;
            }
        }
    }

    private Task<byte[]> SendAsync(SimulatedNode? from, int node, ReadOnlyMemory<byte> beginning) =>
        silos.CallAsync(
            from,
            silos.Find(node),
            peer => ServeAsync(peer, beginning),
            Timeout.InfiniteTimeSpan,
            new SocketException((int)SocketError.ConnectionRefused)
        );

    public static async Task<byte[]> ServeAsync(SimulatedNode node, ReadOnlyMemory<byte> beginning)
    {
        var reply = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var request = PipeReader.Create(new ReadOnlySequence<byte>(beginning[NodeProtocol.GreetedMark.Length..]));
        await node.Get<PeerListener>().ServeAsync(new Connection(request, reply.Writer), isGreeted: true, remote: null);
        await reply.Writer.CompleteAsync();
        return await FrameStream.TakeOneAsync(reply.Reader, NodeProtocol.LongestFrame)
            ?? throw new IOException("The peer closed the connection.");
    }

    private sealed record Connection(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
