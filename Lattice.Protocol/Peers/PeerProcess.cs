using System.Net;

namespace Lattice.Protocol.Peers;

/// <summary>One start of a node. Serialized like Orleans' <c>SiloAddress</c>, as nodes of version 0.6.0 expect.</summary>
/// <param name="Address">Address for other nodes.</param>
/// <param name="Port">Port for other nodes.</param>
/// <param name="Generation">Increases with each start.</param>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("lattice.peer-process")]
internal sealed record PeerProcess([property: Id(0)] IPAddress Address, [property: Id(1)] ushort Port, [property: Id(2)] int Generation)
{
    public IPEndPoint Endpoint => new(Address, Port);
}
