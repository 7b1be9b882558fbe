using System.Buffers.Binary;
using Lattice.Client;
using Lattice.Client.Core.Gateways;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;

namespace Lattice.Node.Admission;

/// <summary>
/// Connects a client in this process directly to the node's pipeline. Its requests are authorized, admitted and routed like those that
/// arrive at the gateway.
/// </summary>
internal sealed class PipelineGateway(RequestPipeline pipeline, int node, ClientIdentity identity) : IGateway, IGatewayPool
{
    private readonly Requester _requester = new(identity);

    public int Node => node;

    public bool IsConnected => true;

    public long LastActivity => 0;

    public IEnumerable<NodeGateway> Connected => [];

    public bool IsDisposed => false;

    public bool IsStarted => true;

    public LatticeAccessException? Refusal => null;

    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) =>
        SendAsync(RequestKind.Write, group, request.TimeoutMs, request.Payload);

    public Task<ShardReply> QueryAsync(uint group, ShardRequest request) =>
        SendAsync(RequestStream.KindOfQuery(request), group, request.TimeoutMs, request.Payload);

    public Task<ClusterTopology> TopologyAsync() => NextTopologyAsync(knownMap: 0, waitMs: 0);

    public async Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs)
    {
        byte[] payload = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(payload, knownMap);
        ShardReply reply = await SendAsync(RequestKind.Topology, group: 0, waitMs, payload).ConfigureAwait(false);
        return NodeGreeting.Decode(reply.Payload).Topology;
    }

    public Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments) =>
        throw new NotSupportedException("This client only reads and writes records.");

    public Task ConnectAsync(CancellationToken cancellation) => Task.CompletedTask;

    public IGateway Choose(int preferred, IGateway? not) => this;

    public void OnShutdown() { }

    public void Failed() { }

    public void Answered() { }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private async Task<ShardReply> SendAsync(RequestKind kind, uint group, int timeoutMs, ReadOnlyMemory<byte> payload)
    {
        var request = new RequestFrame(Id: 0, kind, group, timeoutMs, ClientActivity.Caller, payload);
        ReplyFrame reply = await pipeline.ServeAsync(_requester, request).ConfigureAwait(false);
        return RequestConnection.RejectionIn(reply) is { } rejection ? throw rejection : reply.Reply;
    }
}
