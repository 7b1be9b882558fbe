using System.Net;

namespace Lattice.Node.Peers;

/// <summary>Opens connections of the peer channel, which works without a majority and without the membership.</summary>
public interface IPeerConnector
{
    /// <summary>Address of this process for other nodes, host:port.</summary>
    string Address { get; }

    /// <summary>Opens a connection for frames; returns null on failure.</summary>
    /// <param name="peer">Address of the peer.</param>
    /// <param name="beginning">First bytes to send.</param>
    Task<FrameConnection?> ConnectAsync(EndPoint peer, ReadOnlyMemory<byte> beginning);

    /// <summary>Sends one request over a connection of its own.</summary>
    /// <param name="peer">Address of the peer.</param>
    /// <param name="beginning">First bytes to send, including the request.</param>
    /// <param name="deadline">Timeout.</param>
    /// <exception cref="IOException">There was no response. Whether the request arrived is unknown.</exception>
    Task<byte[]> AskAsync(EndPoint peer, ReadOnlyMemory<byte> beginning, CancellationToken deadline);
}
