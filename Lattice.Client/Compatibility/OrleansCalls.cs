using System.Diagnostics.CodeAnalysis;
using System.Net;
using Lattice.Client.Gateways;
using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Protocol.Calls;
using Lattice.Protocol.Threading;

namespace Lattice.Client.Compatibility;

/// <summary>Calls to a node of version 0.2.0 or earlier. This folder can go when feature level 2 is no longer supported.</summary>
[SuppressMessage("Design", "CA1001", Justification = "CloseAsync disposes of the connection.")]
internal sealed class OrleansCalls(string address, IPEndPoint endpoint, LatticeClientOptions options, ConnectionActivity activity)
    : FormerNode(address)
{
    private readonly LazyOrleansConnection _connection = new(address, endpoint, options, activity);

    public override async Task<int> OpenAsync(CancellationToken deadline) =>
        (await _connection.GetAsync().WaitAsync(deadline).ConfigureAwait(false)).Node;

    public override Task<ClusterTopology> TopologyAsync() => CallAsync(client => client.GetGrain<INodeGrain>(0).Topology());

    public override Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments) =>
        CallAsync(client => (ValueTask<TResult>)Invoke(client, call, arguments));

    public override ValueTask CloseAsync() => _connection.DisposeAsync();

    /// <summary>Returns the <see cref="ValueTask{T}"/> of the grain call.</summary>
    [SuppressMessage("Reliability", "CA2012", Justification = "The caller awaits it once.")]
    private static object Invoke<TArguments, TResult>(IClusterClient client, AdminCall<TArguments, TResult> call, TArguments arguments)
    {
        INodeGrain Node() => client.GetGrain<INodeGrain>(0);
        IAdminGrain Admin() => client.GetGrain<IAdminGrain>(0);
        ITokenGrain Tokens() => client.GetGrain<ITokenGrain>(0);
        return arguments switch
        {
            StatusArguments a => Node().Status(a.TimeoutMs),
            TraceArguments a => Node().Trace(a.Node, a.Group, a.Last, a.TimeoutMs),
            NodeArguments a when call.Equals(AdminCalls.StopNode) => Node().Stop(a.Node),
            DrillArguments a => Node().Drill(a.Node, a.Kind, a.Group, a.Who),
            VerifyArguments a => Node().Verify(a.Node, a.Begin),
            BackupOpenArguments { Groups: null } a => Node().BackupOpen(a.Node, a.Id, a.Who),
            BackupReadArguments a => Node().BackupRead(a.Node, a.Id, a.Number),
            BackupCloseArguments a => CloseAsync(Node(), a),
            OperationRequest a when call.Equals(AdminCalls.PlanOperation) => Admin().Plan(a),
            OperationRequest a => Admin().Start(a),
            OperationArguments a => Admin().Find(a.Id),
            CancelArguments a => Admin().Cancel(a.Id, a.Who),
            CreateTokenArguments a => Tokens().Create(a.Token, a.Who),
            RevokeTokenArguments a => Tokens().Revoke(a.Name, a.Who),
            _ when call.Equals(AdminCalls.Incidents) => Node().Incidents(),
            _ when call.Equals(AdminCalls.Operations) => Admin().List(),
            _ when call.Equals(AdminCalls.Tokens) => Tokens().List(),
            _ => throw new NotSupportedException($"The node does not support the call {call.Name}, because it runs an earlier version."),
        };
    }

    private static async ValueTask<bool> CloseAsync(INodeGrain node, BackupCloseArguments backup)
    {
        await node.BackupClose(backup.Node, backup.Id, backup.IsWhole).ConfigureAwait(false);
        return true;
    }

    /// <summary>Makes a call that fails as soon as the connection ends. Orleans itself would wait for the timeout.</summary>
    private async Task<T> CallAsync<T>(Func<IClusterClient, ValueTask<T>> call)
    {
        OrleansConnection open = await _connection.GetAsync().ConfigureAwait(false);
        Task<T> answer = call(open.Client).AsTask();
        try
        {
            return await answer.WaitAsync(open.Ended).ConfigureAwait(false);
        }
        catch (AccessRefusedException e)
        {
            throw new LatticeAccessException(e.Refusal, e.Message, e);
        }
        catch (OperationCanceledException e) when (open.Ended.IsCancellationRequested)
        {
            TaskWaits.Observe(answer);
            throw new LatticeUnavailableException($"The connection to node {open.Node} at {Address} was lost.", e);
        }
    }
}
