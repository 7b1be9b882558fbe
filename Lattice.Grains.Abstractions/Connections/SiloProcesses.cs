using Lattice.Protocol.Peers;

namespace Lattice.Grains.Abstractions.Connections;

/// <summary>Converts between the address of a silo and that of a node's process.</summary>
internal static class SiloProcesses
{
    public static PeerProcess ProcessOf(SiloAddress silo) => new(silo.Endpoint.Address, (ushort)silo.Endpoint.Port, silo.Generation);

    public static SiloAddress SiloOf(PeerProcess process) => SiloAddress.New(process.Endpoint, process.Generation);
}
