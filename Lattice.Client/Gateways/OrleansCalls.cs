using Lattice.Grains;
using Lattice.Grains.Access;
using Lattice.Grains.Calls;

namespace Lattice.Client.Gateways;

/// <summary>
/// Calls to a node of an earlier version, through Orleans. A separate class, because its types load the libraries of Orleans,
/// which short commands do not need.
/// </summary>
/// <param name="address">The gateway's address, host:port, for messages.</param>
/// <param name="connection">The Orleans connection, opened on first use.</param>
internal sealed class OrleansCalls(string address, LazyOrleansConnection connection) : IAsyncDisposable
{
    public Task<ClusterTopology> TopologyAsync() => CallAsync(client => client.GetGrain<INodeGrain>(0).Topology());

    public Task<TResult> CallAsync<TArguments, TResult>(GrainCall<TArguments, TResult> call, TArguments arguments) =>
        CallAsync(client => call.InvokeAsync(client, arguments));

    /// <summary>Opens the connection, and returns the id of the node.</summary>
    /// <exception cref="LatticeAccessException">The node rejects this client.</exception>
    public async Task<int> OpenAsync(CancellationToken deadline) =>
        (await connection.GetAsync().WaitAsync(deadline).ConfigureAwait(false)).Node;

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => connection.DisposeAsync();

    /// <summary>Makes a call that fails as soon as the connection ends. Orleans itself would wait for the timeout.</summary>
    private async Task<T> CallAsync<T>(Func<IClusterClient, ValueTask<T>> call)
    {
        OrleansConnection open = await connection.GetAsync().ConfigureAwait(false);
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
            DetachedTask.Observe(answer);
            throw new LatticeUnavailableException($"The connection to node {open.Node} at {address} was lost.", e);
        }
    }
}
