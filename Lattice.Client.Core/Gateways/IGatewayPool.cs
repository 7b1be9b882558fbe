using Lattice.Protocol.Streams;

namespace Lattice.Client.Core.Gateways;

/// <summary>Chooses the gateway for a call.</summary>
internal interface IGatewayPool : IAsyncDisposable
{
    /// <summary>The gateways that have a connection over the network.</summary>
    IEnumerable<NodeGateway> Connected { get; }

    /// <inheritdoc cref="SeenHistories.Current"/>
    HistoryIds History => HistoryIds.None;

    bool IsDisposed { get; }

    /// <summary>Whether a gateway was connected before. Since then, lost connections are replaced in the background.</summary>
    bool IsStarted { get; }

    /// <summary>Why the cluster rejects this client; null if it does not.</summary>
    LatticeAccessException? Refusal { get; }

    /// <inheritdoc cref="NodeGateway.StandbyNotice"/>
    string? StandbyNotice => null;

    /// <summary>Connects to the first gateway that answers. Concurrent calls share the connections.</summary>
    /// <exception cref="LatticeAccessException">A gateway rejects this client, and no other accepted it soon after.</exception>
    Task ConnectAsync(CancellationToken cancellation);

    /// <summary>Returns a connected gateway; null if there is none.</summary>
    /// <param name="preferred">Id of the node to prefer; 0: none.</param>
    /// <param name="not">Gateway to avoid if there is another one.</param>
    IGateway? Choose(int preferred, IGateway? not);
}
