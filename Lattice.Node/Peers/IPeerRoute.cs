namespace Lattice.Node.Peers;

/// <summary>Route to one process of a peer.</summary>
public interface IPeerRoute
{
    /// <summary>
    /// Sends a frame without confirmation. Completes synchronously unless the peer reads too slowly. The caller waits for that before it
    /// sends the next frame, or reuses the memory.
    /// </summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> frame);
}
