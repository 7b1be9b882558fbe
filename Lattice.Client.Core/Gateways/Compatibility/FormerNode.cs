using System.Net;
using Lattice.Grains;
using Lattice.Protocol.Calls;

namespace Lattice.Client.Gateways;

/// <summary>
/// The calls that a node of version 0.2.0 or earlier accepts only through Orleans. The package LatticeKv.Client overrides them, if
/// the application has it.
/// </summary>
/// <param name="address">The gateway's address, host:port.</param>
internal class FormerNode(string address)
{
    protected string Address => address;

    /// <summary>
    /// Finds the override by its name. A registration would never run in a released program that only calls
    /// <c>LatticeClient.ConnectAsync</c>, because that program executes no code of the other assembly.
    /// </summary>
    public static FormerNode Create(string address, IPEndPoint endpoint, LatticeClientOptions options, ConnectionActivity activity) =>
        Type.GetType("Lattice.Client.Compatibility.OrleansCalls, Lattice.Client") is { } type
            ? (FormerNode)Activator.CreateInstance(type, address, endpoint, options, activity)!
            : new FormerNode(address);

    /// <summary>Opens the connection, and returns the id of the node.</summary>
    /// <exception cref="LatticeAccessException">The node rejects this client.</exception>
    public virtual Task<int> OpenAsync(CancellationToken deadline) => Task.FromException<int>(Unsupported());

    public virtual Task<ClusterTopology> TopologyAsync() => Task.FromException<ClusterTopology>(Unsupported());

    public virtual Task<TResult> CallAsync<TArguments, TResult>(AdminCall<TArguments, TResult> call, TArguments arguments) =>
        Task.FromException<TResult>(Unsupported());

    public virtual ValueTask CloseAsync() => ValueTask.CompletedTask;

    private LatticeAccessException Unsupported() =>
        new(
            null,
            $"The node at {address} runs version 0.2.0 or earlier, and accepts this request only through Orleans. Nothing was done. "
                + "Upgrade the node, or add the package LatticeKv.Client to the application."
        );
}
