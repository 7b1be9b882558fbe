using System.Text;
using Lattice.Grains;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Streams;

/// <summary>Optional features of the protocol between clients and nodes.</summary>
[Flags]
internal enum NodeFeatures : uint
{
    None = 0,

    Calls = 1,
    SlotChecks = 2,
    TopologyRequests = 4,
    Decisions = 8,

    /// <summary>Those of every node. Clients of version 0.6.0 look for them.</summary>
    Basic = Calls | SlotChecks | TopologyRequests | Decisions,

    /// <summary>The cluster has an archive, so a standby may have taken its place without its knowledge.</summary>
    Archive = 16,

    /// <summary>The groups record the changes of only the expiry, for <see cref="Changes.ChangeExtras.NewExpiries"/>.</summary>
    ExpiryChanges = 32,
}

/// <summary>
/// Response of a node to an accepted greeting (<c>docs/internals/wire-format.md</c>). It contains the topology, so a data client needs no
/// Orleans call to route requests.
/// </summary>
/// <param name="Node">Node id.</param>
/// <param name="Topology">Topology of the cluster.</param>
/// <param name="Features">Optional features of the protocol that the node supports.</param>
internal sealed record NodeGreeting(int Node, ClusterTopology Topology, NodeFeatures Features)
{
    private const byte Version = 1;

    public HistoryIds History { get; init; } = HistoryIds.None;

    public byte[] Encode()
    {
        byte[] name = Encoding.UTF8.GetBytes(Topology.Name);
        byte[][] addresses = [.. Topology.Gateways.Select(gateway => Encoding.UTF8.GetBytes(gateway.Address))];
        int topologyBytes = 8 + 2 + name.Length + 4 + (8 * Topology.Slots.Count) + 4 + addresses.Sum(address => 4 + 2 + address.Length);
        byte[] bytes = new byte[1 + 4 + topologyBytes + 8 + (History.Id == 0 ? 0 : History.EncodedLength)];
        var writer = new FieldWriter(bytes);
        writer.U8(Version);
        writer.U32((uint)Node);
        writer.U64(Topology.ClusterId);
        writer.Bytes16(name);
        writer.U32((uint)Topology.Slots.Count);
        foreach (SlotRun run in Topology.Slots)
        {
            writer.U32((uint)run.First);
            writer.U32(run.Group);
        }

        writer.U32((uint)addresses.Length);
        for (int i = 0; i < addresses.Length; i++)
        {
            writer.U32((uint)Topology.Gateways[i].Node);
            writer.Bytes16(addresses[i]);
        }

        writer.U32((uint)Features);
        writer.U32(Topology.Owner);
        if (History.Id != 0)
        {
            History.Write(ref writer);
        }

        return bytes;
    }

    /// <summary>Decodes a greeting.</summary>
    /// <exception cref="WireFormatException">
    /// The greeting is truncated, as those of versions before 0.4.0 are, or has another format.
    /// </exception>
    public static NodeGreeting Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Version(Version);
        int node = (int)reader.U32();
        ulong cluster = reader.U64();
        string name = reader.Text16();
        var slots = new List<SlotRun>();
        for (uint left = reader.U32(); left > 0; left--)
        {
            slots.Add(new SlotRun((int)reader.U32(), reader.U32()));
        }

        var gateways = new List<MemberGateway>();
        for (uint left = reader.U32(); left > 0; left--)
        {
            gateways.Add(new MemberGateway((int)reader.U32(), reader.Text16()));
        }

        // Clients ignore what follows the fields that they know, so new fields can be added at the end.
        var features = (NodeFeatures)reader.U32();
        return new NodeGreeting(
            node,
            new ClusterTopology
            {
                Name = name,
                ClusterId = cluster,
                Slots = slots,
                Gateways = gateways,
                HasExpiryChanges = features.HasFlag(NodeFeatures.ExpiryChanges),
                Owner = reader.U32(),
            },
            features
        )
        {
            History = reader.Rest.IsEmpty ? HistoryIds.None : HistoryIds.Read(ref reader),
        };
    }
}
