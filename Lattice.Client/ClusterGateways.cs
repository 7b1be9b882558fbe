using System.Net;
using System.Net.Sockets;
using Lattice.Client.Gateways;
using Orleans.Messaging;

namespace Lattice.Client;

/// <summary>Provides an Orleans client with the gateways of all members, as discovered by a <see cref="LatticeClient"/>.</summary>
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
        IPEndPoint?[] found = await Task.WhenAll(_client!.Gateways.Select(address => FindAsync(address, deadline.Token)))
            .ConfigureAwait(false);
        return [.. found.OfType<IPEndPoint>().Select(endpoint => endpoint.ToGatewayUri())];
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _client?.DisposeAsync() ?? ValueTask.CompletedTask;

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
