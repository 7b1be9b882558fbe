using System.Net;
using System.Net.Sockets;
using Lattice.Client.Core.Gateways;
using Lattice.Protocol.Threading;
using Orleans.Messaging;

namespace Lattice.Client;

/// <summary>Provides an Orleans client with the gateways that a <see cref="LatticeClient"/> has discovered, and that answer.</summary>
internal sealed class ClusterGateways(LatticeClientOptions options) : IGatewayListProvider, IAsyncDisposable
{
    private LatticeClient? _client;

    /// <inheritdoc/>
    public TimeSpan MaxStaleness => TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public bool IsUpdatable => true;

    /// <inheritdoc/>
    public async Task InitializeGatewayListProvider() => _client = await LatticeClient.ConnectAsync(options).ConfigureAwait(false);

    /// <inheritdoc/>
    public async Task<IList<Uri>> GetGateways()
    {
        using var deadline = new CancellationTokenSource(options.RequestTimeout);
        IPEndPoint?[] found = await Task.WhenAll(_client!.Gateways.Select(gateway => FindIfAnsweringAsync(gateway, deadline.Token)))
            .ConfigureAwait(false);
        return [.. found.OfType<IPEndPoint>().Select(endpoint => endpoint.ToGatewayUri())];
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>
    /// The connections to a node that hangs, or whose host is lost, stay open. Orleans sends calls through them for as long as the
    /// node is in the list.
    /// </summary>
    private static async Task<IPEndPoint?> FindIfAnsweringAsync(NodeGateway gateway, CancellationToken deadline)
    {
        Task probe = gateway.NextTopologyAsync(knownMap: 0, waitMs: 0);
        TaskWaits.Observe(probe);
        await probe.WaitAsync(deadline).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!probe.IsCompleted)
        {
            gateway.Failed();
            return null;
        }

        // A node that rejects the token stays in the list, so that the application's calls fail with that reason.
        gateway.Answered();
        return await FindAsync(gateway.Address, deadline).ConfigureAwait(false);
    }

    private static async Task<IPEndPoint?> FindAsync(string address, CancellationToken deadline)
    {
        try
        {
            return await GatewayAddress.FindAsync(address, attempt: 0, deadline).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            // The node is stopping, or its address is unreachable from this machine.
            return null;
        }
    }
}
