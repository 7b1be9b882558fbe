using Lattice.Protocol.Streams;

namespace Lattice.Node.Peers;

/// <summary>Protocol between nodes for Raft frames: a <see cref="FrameStream"/> without responses.</summary>
public static class NodeProtocol
{
    /// <summary>Maximum frame size in bytes. No node queues more for a peer.</summary>
    public const int LongestFrame = 66 << 20;

    /// <summary>Magic number of a connection to a silo in Orleans' membership.</summary>
    public static ReadOnlyMemory<byte> Mark { get; } = "LATTICEF"u8.ToArray();

    /// <summary>Magic number of a connection to a configured address. A <see cref="PeerGreeting"/> follows.</summary>
    public static ReadOnlyMemory<byte> GreetedMark { get; } = "LATTICEG"u8.ToArray();
}
