using System.Buffers.Binary;
using System.IO.Hashing;
using Lattice.Core.Upgrade;

namespace Lattice.Core.Replication;

/// <summary>
/// Header of a frame between nodes: checksum, version, sender, Lamport timestamp and supported feature levels. The messages
/// follow in the format of <see cref="MessageCodec"/>. The checksum is end-to-end, from memory to memory, while transport
/// checksums do not cover copies between buffers. The sender's wall clock time follows the messages
/// (<see cref="ClusterWallClock"/>).
/// </summary>
public static class FrameCodec
{
    /// <summary>Newest supported version. Frames of newer versions are rejected.</summary>
    internal const byte Version = 3;

    /// <summary>Size of the wall clock time after the messages.</summary>
    internal const int WallClockBytes = 8;

    /// <summary>Size of the header.</summary>
    internal const int HeaderBytes = ChecksumBytes + 1 + 4 + 8 + 2 + 2;

    // An empty node of version 0.6.0 sends this until it has applied the cluster's level.
    private const byte VersionWithoutCalendar = 2;
    private const int ChecksumBytes = 8;
    private const int VersionAt = ChecksumBytes;
    private const int FromAt = VersionAt + 1;
    private const int LamportAt = FromAt + 4;
    private const int OldestAt = LamportAt + 8;
    private const int NewestAt = OldestAt + 2;

    /// <summary>Writes the header of a frame with complete messages.</summary>
    /// <param name="frame"><see cref="HeaderBytes"/> unused bytes, then the messages and the wall clock time.</param>
    internal static void Seal(Span<byte> frame, int from, ulong lamport, LevelRange levels)
    {
        frame[VersionAt] = Version;
        BinaryPrimitives.WriteInt32LittleEndian(frame[FromAt..], from);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[LamportAt..], lamport);
        BinaryPrimitives.WriteUInt16LittleEndian(frame[OldestAt..], checked((ushort)levels.Oldest));
        BinaryPrimitives.WriteUInt16LittleEndian(frame[NewestAt..], checked((ushort)levels.Newest));
        BinaryPrimitives.WriteUInt64LittleEndian(frame, XxHash3.HashToUInt64(frame[ChecksumBytes..]));
    }

    /// <summary>Verifies a received frame.</summary>
    /// <param name="messages">Its messages, for <see cref="MessageCodec.Read"/>.</param>
    /// <returns>Lamport timestamp of the sender.</returns>
    /// <exception cref="MessageFormatException">The frame is corrupted, or has an unknown version.</exception>
    internal static ulong Open(ReadOnlyMemory<byte> frame, out ReadOnlyMemory<byte> messages)
    {
        ReadOnlySpan<byte> bytes = frame.Span;
        if (bytes.Length < HeaderBytes)
        {
            throw new MessageFormatException(
                $"A peer sent a frame of {bytes.Length} bytes, shorter than its header of {HeaderBytes} bytes: "
                    + "it was truncated in transit. "
                    + "The frame is dropped, and Raft sends its messages again."
            );
        }

        if (BinaryPrimitives.ReadUInt64LittleEndian(bytes) != XxHash3.HashToUInt64(bytes[ChecksumBytes..]))
        {
            throw new MessageFormatException(
                $"The checksum of a frame of {bytes.Length} bytes, apparently from node {SenderOf(bytes)}, does not match: "
                    + "it was corrupted in transit or in the memory of one of the two nodes. "
                    + "The frame is dropped, and Raft sends its messages again. "
                    + "If this happens repeatedly, check the memory and the network adapters of both nodes."
            );
        }

        int end = bytes.Length - (bytes[VersionAt] == Version ? WallClockBytes : 0);
        if (bytes[VersionAt] is not (Version or VersionWithoutCalendar) || end < HeaderBytes)
        {
            throw new MessageFormatException(
                $"Node {SenderOf(bytes)} sent a frame of format {bytes[VersionAt]}; this binary reads formats up to {Version}. "
                    + "Nodes of one cluster may differ by one version at most: upgrade the older one."
            );
        }

        messages = frame[HeaderBytes..end];
        return BinaryPrimitives.ReadUInt64LittleEndian(bytes[LamportAt..]);
    }

    /// <summary>Feature levels that the sender supports. The frame must have been verified.</summary>
    internal static LevelRange LevelsOf(ReadOnlySpan<byte> frame) =>
        new(BinaryPrimitives.ReadUInt16LittleEndian(frame[OldestAt..]), BinaryPrimitives.ReadUInt16LittleEndian(frame[NewestAt..]));

    /// <summary>The sender's wall clock time in milliseconds since 1970; 0: not in the frame. The frame must have been verified.</summary>
    internal static ulong WallClockOf(ReadOnlySpan<byte> frame) =>
        frame[VersionAt] == Version ? BinaryPrimitives.ReadUInt64LittleEndian(frame[^WallClockBytes..]) : 0;

    /// <summary>The sender according to a frame, which may be corrupted; 0: the frame is too short.</summary>
    public static int SenderOf(ReadOnlySpan<byte> frame) =>
        frame.Length >= LamportAt ? BinaryPrimitives.ReadInt32LittleEndian(frame[FromAt..]) : 0;
}
