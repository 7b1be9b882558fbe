using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Replication;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Peers;

/// <summary>
/// First message on a connection to a peer's configured address. It identifies both ends because another node, even of another
/// cluster, may use the address by now.
/// </summary>
/// <param name="Cluster">Name of the cluster.</param>
/// <param name="From">Id of the connecting node; <see cref="NoNode"/> for a silo that is none and only asks.</param>
/// <param name="To">Id of the intended peer.</param>
/// <param name="Address">Address of the connecting node's silo, host:port.</param>
/// <param name="Asks">Whether one request follows, which gets a response. Otherwise frames follow.</param>
internal sealed record PeerGreeting(string Cluster, int From, int To, string Address, bool Asks)
{
    /// <summary>Sender's id of a silo without a node.</summary>
    public const int NoNode = 0;

    /// <summary>Maximum size in bytes.</summary>
    public const int MaxBytes = 4096;

    /// <summary>Time that a peer has for a response.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    // A leader's disk may be slow. The caller stops waiting when there is another leader.
    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The protections that the sender's cluster requires (<see cref="Hosting.Protection"/>).
    /// </summary>
    public IReadOnlyList<string>? Requires { get; init; }

    /// <summary>The id of the sender's history; 0: it has none.</summary>
    public ulong History { get; init; }

    /// <summary>Asks the peers in the configuration of a node whose replicas are closed.</summary>
    public static Task<Outcome[]> AskAllAsync(
        NodeSettings node,
        IPeerConnector connector,
        PeerRequest kind,
        ReadOnlyMemory<byte> body,
        TimeProvider time
    ) =>
        Task.WhenAll(
            from peer in node.Cluster.Peers
            where peer.Id != node.Node
            let greeting = new PeerGreeting(node.Cluster.Name, NoNode, peer.Id, node.Self.Address, Asks: true)
            select greeting.AskAsync(connector, [NetworkAddress.Parse(peer.Address).ToEndPoint()], kind, body, time, CancellationToken.None)
        );

    /// <summary>Sends this greeting and a request to the first of the peer's addresses that responds.</summary>
    /// <returns>Without a response <see cref="OutcomeKind.NotLeader"/>, or an unknown outcome for a write that may have arrived.</returns>
    public async Task<Outcome> AskAsync(
        IPeerConnector connector,
        IEnumerable<EndPoint> addresses,
        PeerRequest kind,
        ReadOnlyMemory<byte> body,
        TimeProvider time,
        CancellationToken deadline
    )
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(Encode().Span);
        FrameStream.Write(output, [(byte)kind, .. body.Span]);
        using var timeout = new CancellationTokenSource(kind == PeerRequest.WriteHere ? CommitTimeout : Timeout, time);
        using var attempt = CancellationTokenSource.CreateLinkedTokenSource(deadline, timeout.Token);
        bool mayBeDone = false;
        foreach (EndPoint address in addresses)
        {
            try
            {
                byte[] answer = await connector.AskAsync(address, output.WrittenMemory, attempt.Token).ConfigureAwait(false);
                return new Outcome((OutcomeKind)answer[0], answer.AsMemory(1), 0);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException or SocketException)
            {
                mayBeDone |= e is not SocketException && kind is PeerRequest.Write or PeerRequest.WriteHere;
            }
        }

        return Outcome.Failed(mayBeDone ? OutcomeKind.Unknown : OutcomeKind.NotLeader);
    }

    /// <summary>Encodes the magic number and the greeting.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(NodeProtocol.GreetedMark.Span);
        FrameStream.Write(output, JsonSerializer.SerializeToUtf8Bytes(this, PeerGreetingJson.Default.PeerGreeting));
        return output.WrittenMemory;
    }

    /// <summary>Decodes the frame after the magic number.</summary>
    /// <exception cref="InvalidDataException">The frame is not a greeting.</exception>
    public static PeerGreeting Decode(ReadOnlySpan<byte> frame)
    {
        try
        {
            return
                JsonSerializer.Deserialize(frame, PeerGreetingJson.Default.PeerGreeting)
                    is { Cluster: not null, Address: not null } greeting
                ? greeting
                : throw new InvalidDataException("its greeting names no cluster");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"its greeting cannot be read: {e.Message}", e);
        }
    }
}

[JsonSerializable(typeof(PeerGreeting))]
internal sealed partial class PeerGreetingJson : JsonSerializerContext;
