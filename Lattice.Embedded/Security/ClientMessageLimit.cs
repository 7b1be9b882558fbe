using Lattice.Protocol.Streams;

namespace Lattice.Embedded.Security;

/// <summary>
/// Maximum size of a client's message to a grain. Without it, Orleans' own limit applies
/// (<c>SiloMessagingOptions.MaxMessageBodySize</c>), because an application decides what its grains accept.
/// </summary>
/// <param name="Bytes">Maximum size of the message body.</param>
internal sealed record ClientMessageLimit(int Bytes)
{
    /// <summary>Limit of a standalone node, whose grains accept nothing larger than a request.</summary>
    public static ClientMessageLimit OfServer { get; } = new(RequestStream.LongestRequest + (64 << 10));
}
