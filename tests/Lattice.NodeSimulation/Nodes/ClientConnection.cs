using System.Text;
using Lattice.Client;
using Lattice.Client.Gateways;
using Lattice.Etcd.Hosting;
using Lattice.Node.Calls;
using Lattice.Node.Routing;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Streams;
using Lattice.Simulation.Library;

namespace Lattice.NodeSimulation.Nodes;

/// <summary>A client's connection to the router and the call handlers of one process.</summary>
internal sealed class ClientConnection(Silos silos, int node) : IGateway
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

    public static LatticeClient CreateClient(Silos silos, SeededRandom random, double timeoutSeconds) =>
        new SimulatedGatewayPool(silos.Cluster, random) { Connect = node => new ClientConnection(silos, node) }.CreateClient(options =>
            options.RequestTimeout = TimeSpan.FromSeconds(timeoutSeconds)
        );

    public Task<ShardReply> WriteAsync(uint group, ShardRequest request) =>
        SendAsync(async host => await host.Get<ShardRouter>().WriteAsync(group, request, default, isAdministrator: () => true));

    public Task<ShardReply> QueryAsync(uint group, ShardRequest request) =>
        SendAsync(host => host.Get<ShardRouter>().QueryAsync(group, request));

    public Task<ClusterTopology> TopologyAsync() => NextTopologyAsync(knownMap: 0, waitMs: 0);

    public Task<ClusterTopology> NextTopologyAsync(ulong knownMap, int waitMs) =>
        SendAsync(async host =>
        {
            TopologySource source = host.Get<TopologySource>();
            await source.WaitForOtherMapAsync(knownMap, isCurrent: true, TimeSpan.FromMilliseconds(waitMs));
            return NodeGreeting.Decode(source.Greeting(isCurrent: true))!.Topology;
        });

    public async Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments)
    {
        var request = new CallRequest(call.Name, CallCodec.Encode(arguments));
        ShardReply reply = await SendAsync(host => host.Get<CallDispatcher>().InvokeAsync(request, bearer: null, trace: default));
        if (reply.Status == ShardStatus.Ok)
        {
            return CallCodec.Decode<TResult>(reply.Payload);
        }

        if (Encoding.UTF8.GetString(reply.Payload.Span) is var type && !ExpectedFailures.Contains(type))
        {
            silos.Cluster.Fail($"The call {call.Name} failed on node {node} with {type}: {reply.Message}");
        }

        throw CallFailure.ExceptionOf(reply);
    }

    public void OnShutdown() { }

    public void Failed() { }

    public void Answered() { }

    private Task<T> SendAsync<T>(Func<SimulatedNode, Task<T>> handle) =>
        silos.CallAsync(from: null, silos.Find(node), handle, Timeout, new IOException("The connection has ended."));
}
