using System.IO.Hashing;
using Lattice.Grains;

namespace Lattice.Protocol.Streams;

/// <summary>Identifies a shard map in a request of the kind <see cref="RequestKind.Topology"/>.</summary>
internal static class ShardMapHash
{
    /// <summary>Hashes the cluster id and the slot ranges, encoded as in a <see cref="NodeGreeting"/>.</summary>
    public static ulong Of(ClusterTopology topology)
    {
        byte[] bytes = new byte[8 + (8 * topology.Slots.Count)];
        var writer = new FieldWriter(bytes);
        writer.U64(topology.ClusterId);
        foreach (SlotRun run in topology.Slots)
        {
            writer.U32((uint)run.First);
            writer.U32(run.Group);
        }

        return XxHash3.HashToUInt64(bytes);
    }
}
