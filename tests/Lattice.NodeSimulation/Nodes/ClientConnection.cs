using System.Text;
using Lattice.Client;
using Lattice.Client.Core.Gateways;
using Lattice.Core.Catalog;
using Lattice.Core.Disk;
using Lattice.Etcd.Hosting;
using Lattice.Node.Admission;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>A client's connection to the pipeline of one process.</summary>
internal sealed class ClientConnection(Silos silos, int node, string? token) : IGateway
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    // How calls may fail during faults. Any other exception is a defect.
    private static readonly string[] ExpectedFailures =
    [
        nameof(TimeoutException),
        nameof(OperationCanceledException),
        nameof(TaskCanceledException),
        nameof(OrleansException),
        nameof(EtcdUnavailableException),
        nameof(SiloUnavailableException),
    ];

    public int Node => node;

    public bool IsConnected => true;

    public long LastActivity => 0;

    public static LatticeClient CreateClient(Silos silos, string? token, SeededRandom random, double timeoutSeconds) =>
        new SimulatedGatewayPool(silos.Cluster, random) { Connect = node => new ClientConnection(silos, node, token) }.CreateClient(
            options => options.RequestTimeout = TimeSpan.FromSeconds(timeoutSeconds)
        );

    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) =>
        SendAsync(RequestKind.Write, group, request.TimeoutMs, request.Payload);

    public Task<ShardReply> QueryAsync(uint group, ShardRequest request)
    {
        RequestKind kind = request.Consistency == ReadConsistency.Local ? RequestKind.LocalQuery : RequestKind.LinearizableQuery;
        return SendAsync(kind, group, request.TimeoutMs, request.Payload);
    }

    public Task<ClusterTopology> TopologyAsync() => NextTopologyAsync(knownMap: 0, waitMs: 0);

    public async Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs)
    {
        ShardReply reply = await SendAsync(RequestKind.Topology, group: 0, waitMs, BitConverter.GetBytes(knownMap));
        return NodeGreeting.Decode(reply.Payload)!.Topology;
    }

    public async Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments)
    {
        ShardReply reply = await SendAsync(
            RequestKind.Call,
            group: 0,
            timeoutMs: 0,
            new CallRequest(call.Name, CallCodec.Encode(arguments)).Encode()
        );
        if (reply.Status == ShardStatus.Ok)
        {
            return CallCodec.Decode<TResult>(reply.Payload);
        }

        string type = Encoding.UTF8.GetString(reply.Payload.Span);

        // A corruption may hit a record of the system group, which the node can read before a check stops it.
        bool isOfCorruption = type == nameof(CatalogFormatException) && silos.Cluster[node].Corruption is not null;
        if (
            !isOfCorruption
            && !ExpectedFailures.Contains(type)
            && type is not (nameof(PowerFailedException) or nameof(DiskFullException) or nameof(DiskFailedException))
        )
        {
            silos.Cluster.Fail($"The call {call.Name} failed on node {node} with {type}: {reply.Message}");
        }

        throw CallFailure.ExceptionOf(reply);
    }

    public void OnShutdown() { }

    public void Failed() { }

    public void Answered() { }

    private async Task<ShardReply> SendAsync(RequestKind kind, uint group, int timeoutMs, ReadOnlyMemory<byte> payload)
    {
        var client = new Requester(new ClientIdentity(token, Certificate: null, "a simulated client"));
        var request = new RequestFrame(Id: 1, kind, group, timeoutMs, Caller: default, payload);
        ReplyFrame reply = await silos.CallAsync(
            from: null,
            silos.Find(node),
            async host => await host.Get<RequestPipeline>().ServeAsync(client, request),
            Timeout,
            new IOException("The connection has ended.")
        );
        return RequestConnection.RejectionIn(reply) is { } rejection ? throw rejection : reply.Reply;
    }
}
