using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Lattice.Core.Consensus;

/// <summary>
/// Binary format of a <see cref="Configuration"/> in log entries, snapshots and the state of a group. A version, flags and the
/// cluster id are followed by the members with their incarnations, and by the sets of nodes. Each set is a count and the ids in
/// ascending order. All numbers are little-endian, and equal configurations have equal bytes. An entry that recovers a group has
/// version 2, in which the time of the recovery follows the cluster id.
/// </summary>
public static class ConfigurationCodec
{
    /// <summary>Newest version of the format.</summary>
    internal const byte Version = 2;

    private const byte PlainVersion = 1;

    private const byte ImmediateFlag = 1;
    private const int HeaderBytes = 1 + 1 + 8;
    private const int RecoveredAtBytes = 8;

    public static byte[] Encode(Configuration configuration) => Encode(configuration, takesEffectWhenAppended: false);

    /// <exception cref="ConfigurationFormatException">The bytes are damaged or of an unknown version.</exception>
    public static Configuration Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes)
        {
            throw new ConfigurationFormatException(
                $"The configuration of a group has {bytes.Length} bytes instead of at least {HeaderBytes}: the log entry, "
                    + "snapshot or record that contains it is damaged. Restore the node from a backup, or start it with an empty data "
                    + "directory: the other nodes then send everything."
            );
        }

        if (bytes[0] is not (PlainVersion or Version))
        {
            throw new ConfigurationFormatException(
                $"The configuration of a group has format {bytes[0]}, but this binary reads formats up to {Version}. It was "
                    + "written by a newer version: upgrade this node."
            );
        }

        ulong cluster = BinaryPrimitives.ReadUInt64LittleEndian(bytes[2..]);
        ReadOnlySpan<byte> rest = bytes[Math.Min(bytes.Length, LengthOfHead(bytes[0]))..];
        ImmutableSortedDictionary<int, ulong> incarnations = ReadIncarnations(ref rest);
        var configuration = new Configuration
        {
            ClusterId = cluster,
            Incarnations = incarnations,
            Voters = ReadNodes(ref rest),
            OutgoingVoters = ReadNodes(ref rest),
            Learners = ReadNodes(ref rest),
            LearnersNext = ReadNodes(ref rest),
            Removed = ReadNodes(ref rest),
        };
        return rest.IsEmpty
            ? configuration
            : throw new ConfigurationFormatException(
                $"The configuration of a group is followed by {rest.Length} unexpected bytes: the log entry, snapshot or record "
                    + "that contains it is damaged. Restore the node from a backup, or start it with an empty data directory: the "
                    + "other nodes then send everything."
            );
    }

    /// <summary>
    /// Encodes a configuration for a log entry. An entry that bootstraps or recovers a group takes effect when appended, because no
    /// member could acknowledge it otherwise. Every other one takes effect when applied.
    /// </summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="takesEffectWhenAppended">Whether the entry bootstraps or recovers the group.</param>
    /// <param name="recoveredAtUs">Time of the recovery, for <see cref="RecoveredAt"/>; 0: none.</param>
    internal static byte[] Encode(Configuration configuration, bool takesEffectWhenAppended, ulong recoveredAtUs = 0)
    {
        byte version = recoveredAtUs == 0 ? PlainVersion : Version;
        int head = LengthOfHead(version);
        int nodes =
            configuration.Voters.Count
            + configuration.OutgoingVoters.Count
            + configuration.Learners.Count
            + configuration.LearnersNext.Count
            + configuration.Removed.Count;
        byte[] bytes = new byte[head + (6 * 4) + (12 * configuration.Incarnations.Count) + (4 * nodes)];
        bytes[0] = version;
        bytes[1] = takesEffectWhenAppended ? ImmediateFlag : (byte)0;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(2), configuration.ClusterId);
        if (version == Version)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(HeaderBytes), recoveredAtUs);
        }

        Span<byte> rest = bytes.AsSpan(head);
        WriteIncarnations(configuration.Incarnations, ref rest);
        WriteNodes(configuration.Voters, ref rest);
        WriteNodes(configuration.OutgoingVoters, ref rest);
        WriteNodes(configuration.Learners, ref rest);
        WriteNodes(configuration.LearnersNext, ref rest);
        WriteNodes(configuration.Removed, ref rest);
        return bytes;
    }

    internal static bool TakesEffectWhenAppended(ReadOnlySpan<byte> bytes) => bytes.Length > 1 && (bytes[1] & ImmediateFlag) != 0;

    /// <summary>
    /// Time at which the entry recovered the group, in microseconds since 1970 by the clock of its leader. 0: the entry recovered
    /// no group, or version 0.1.0 wrote it.
    /// </summary>
    internal static ulong RecoveredAt(ReadOnlySpan<byte> bytes) =>
        bytes[0] == Version ? BinaryPrimitives.ReadUInt64LittleEndian(bytes[HeaderBytes..]) : 0;

    private static int LengthOfHead(byte version) => version == Version ? HeaderBytes + RecoveredAtBytes : HeaderBytes;

    private static void WriteIncarnations(ImmutableSortedDictionary<int, ulong> incarnations, ref Span<byte> rest)
    {
        BinaryPrimitives.WriteInt32LittleEndian(rest, incarnations.Count);
        rest = rest[4..];
        foreach ((int node, ulong incarnation) in incarnations)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, node);
            BinaryPrimitives.WriteUInt64LittleEndian(rest[4..], incarnation);
            rest = rest[12..];
        }
    }

    private static void WriteNodes(ImmutableSortedSet<int> nodes, ref Span<byte> rest)
    {
        BinaryPrimitives.WriteInt32LittleEndian(rest, nodes.Count);
        rest = rest[4..];
        foreach (int node in nodes)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, node);
            rest = rest[4..];
        }
    }

    private static ImmutableSortedDictionary<int, ulong> ReadIncarnations(ref ReadOnlySpan<byte> rest)
    {
        int count = ReadCount(ref rest, 12);
        ImmutableSortedDictionary<int, ulong>.Builder incarnations = ImmutableSortedDictionary.CreateBuilder<int, ulong>();
        for (int i = 0; i < count; i++)
        {
            incarnations[BinaryPrimitives.ReadInt32LittleEndian(rest)] = BinaryPrimitives.ReadUInt64LittleEndian(rest[4..]);
            rest = rest[12..];
        }

        return incarnations.ToImmutable();
    }

    private static ImmutableSortedSet<int> ReadNodes(ref ReadOnlySpan<byte> rest)
    {
        int count = ReadCount(ref rest, 4);
        ImmutableSortedSet<int>.Builder nodes = ImmutableSortedSet.CreateBuilder<int>();
        for (int i = 0; i < count; i++)
        {
            nodes.Add(BinaryPrimitives.ReadInt32LittleEndian(rest));
            rest = rest[4..];
        }

        return nodes.ToImmutable();
    }

    private static int ReadCount(ref ReadOnlySpan<byte> rest, int itemBytes)
    {
        int count = rest.Length < 4 ? -1 : BinaryPrimitives.ReadInt32LittleEndian(rest);
        if (count < 0 || count > (rest.Length - 4) / itemBytes)
        {
            throw new ConfigurationFormatException(
                "The configuration of a group ends in the middle: the log entry, snapshot or record that contains it is damaged. "
                    + "Restore the node from a backup, or start it with an empty data directory: the other nodes then send everything."
            );
        }

        rest = rest[4..];
        return count;
    }
}

/// <summary>Thrown for bytes that are not a valid <see cref="Configuration"/>.</summary>
internal sealed class ConfigurationFormatException(string message) : Exception(message);
