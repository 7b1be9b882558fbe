using System.Buffers;
using System.Buffers.Binary;
using Lattice.Core.Consensus;
using Lattice.Grains.Requests;
using Lattice.Protocol;

namespace Lattice.Core.Replication;

/// <summary>
/// Encoding of messages between replicas. After its header (<see cref="FrameCodec"/>), a frame contains messages of any groups,
/// each preceded by its length. So one call carries all messages that wait for a peer. Integers are little-endian. A presence
/// mask marks the optional fields, which most kinds of messages omit.
/// </summary>
internal static class MessageCodec
{
    /// <summary>Format version. Messages of other versions are rejected.</summary>
    public const byte Version = 1;

    private const int FixedBytes = 4 + 1 + 1 + 4 + 2 + 4 + 4 + 8 + 8;

    // Offset of the receiver, which the sender's incarnation follows.
    private const int ToAt = FixedBytes - 8 - 8 - 4;

    // Index, term, kind, checksum, length of the payload.
    private const int EntryBytes = 8 + 8 + 1 + 8 + 4;

    [Flags]
    private enum Fields : ushort
    {
        None = 0,
        Index = 1,
        LogTerm = 2,
        Commit = 4,
        Hint = 8,
        Context = 16,
        Entries = 32,
        Snapshot = 64,
        Data = 128,
        Reject = 256,
        Founding = 512,
        Transfer = 1024,
        NoRoom = 2048,
        Hibernate = 4096,
    }

    /// <summary>Appends a message to a frame.</summary>
    public static void Write(IBufferWriter<byte> frame, uint group, Message message)
    {
        byte[]? configuration = message.Snapshot is { } snapshot ? ConfigurationCodec.Encode(snapshot.Configuration) : null;
        int size = Size(message, configuration, out Fields fields);
        Span<byte> span = frame.GetSpan(size)[..size];
        var writer = new FieldWriter(span);
        writer.U32((uint)(size - 4));
        writer.U8(Version);
        writer.U8((byte)message.Kind);
        writer.U32(group);
        writer.U16((ushort)fields);
        writer.U32((uint)message.From);
        writer.U32((uint)message.To);
        writer.U64(message.FromIncarnation);
        writer.U64(message.Term);
        if (fields.HasFlag(Fields.Index))
        {
            writer.U64(message.Index);
        }

        if (fields.HasFlag(Fields.LogTerm))
        {
            writer.U64(message.LogTerm);
        }

        if (fields.HasFlag(Fields.Commit))
        {
            writer.U64(message.Commit);
        }

        if (fields.HasFlag(Fields.Hint))
        {
            writer.U64(message.HintIndex);
            writer.U64(message.HintTerm);
        }

        if (fields.HasFlag(Fields.Context))
        {
            writer.U64(message.Context);
        }

        if (fields.HasFlag(Fields.Entries))
        {
            writer.U32((uint)message.Entries.Count);
            for (int i = 0; i < message.Entries.Count; i++)
            {
                Entry entry = message.Entries[i];
                writer.U64(entry.Index);
                writer.U64(entry.Term);
                writer.U8((byte)entry.Kind);
                writer.U64(entry.Checksum);
                writer.Bytes32(entry.Data.Span);
            }
        }

        if (configuration is not null)
        {
            writer.U64(message.Snapshot!.Position.Index);
            writer.U64(message.Snapshot.Position.Term);
            writer.Bytes32(configuration);
        }

        if (fields.HasFlag(Fields.Data))
        {
            writer.Bytes32(message.Data.Span);
        }

        frame.Advance(size);
    }

    /// <summary>
    /// Ends the messages of a frame with the ids of the sender's cluster and history. They take the places of incarnation and term in a
    /// message to node 0, which every version skips.
    /// </summary>
    internal static void WriteOrigin(IBufferWriter<byte> frame, ulong clusterId, ulong historyId) =>
        Write(
            frame,
            0,
            new Message
            {
                Kind = MessageKind.NodeHeartbeat,
                FromIncarnation = clusterId,
                Term = historyId,
            }
        );

    /// <summary>The ids that <see cref="WriteOrigin"/> added to the messages; 0: none.</summary>
    internal static (ulong Cluster, ulong History) OriginOf(ReadOnlySpan<byte> messages)
    {
        while (
            messages.Length > FixedBytes && BinaryPrimitives.ReadUInt32LittleEndian(messages) is var length && length < messages.Length - 4
        )
        {
            messages = messages[(4 + (int)length)..];
        }

        return messages.Length == FixedBytes && BinaryPrimitives.ReadUInt32LittleEndian(messages[ToAt..]) == 0
            ? (BinaryPrimitives.ReadUInt64LittleEndian(messages[(ToAt + 4)..]), BinaryPrimitives.ReadUInt64LittleEndian(messages[^8..]))
            : (0, 0);
    }

    /// <summary>Decodes the messages of a frame in order. Payloads reference the frame, which must not change afterwards.</summary>
    /// <exception cref="MessageFormatException">The frame is corrupted, or has an unknown version.</exception>
    public static IEnumerable<(uint Group, Message Message)> Read(ReadOnlyMemory<byte> frame)
    {
        while (frame.Length > 0)
        {
            if (frame.Length < 4)
            {
                throw new MessageFormatException(
                    "A frame from a peer ends within a length field: it was truncated or corrupted in transit. "
                        + "The frame is dropped, and Raft sends its messages again."
                );
            }

            uint length = BinaryPrimitives.ReadUInt32LittleEndian(frame.Span);
            if (length < FixedBytes - 4 || length > frame.Length - 4)
            {
                throw new MessageFormatException(
                    $"A frame from a peer contains a message of {length} bytes, but only {frame.Length - 4} bytes remain: "
                        + "it was truncated or corrupted in transit. The frame is dropped, and Raft sends its messages again."
                );
            }

            yield return ReadOne(frame.Slice(4, (int)length));
            frame = frame[(4 + (int)length)..];
        }
    }

    private static (uint Group, Message Message) ReadOne(ReadOnlyMemory<byte> message)
    {
        try
        {
            return ReadFields(new FieldReader(message));
        }
        catch (WireFormatException e)
        {
            throw new MessageFormatException(
                "A message from a peer ends within a field: it was truncated or corrupted in transit. "
                    + "The message is dropped, and Raft sends it again.",
                e
            );
        }
    }

    private static (uint Group, Message Message) ReadFields(FieldReader reader)
    {
        byte version = reader.U8();
        if (version != Version)
        {
            throw new MessageFormatException(
                $"A peer sent a message of format {version}; this binary reads format {Version}. "
                    + "Nodes of one cluster may differ by one version at most: upgrade the older one."
            );
        }

        var kind = (MessageKind)reader.U8();
        uint group = reader.U32();
        var fields = (Fields)reader.U16();
        int from = (int)reader.U32();
        int to = (int)reader.U32();
        ulong incarnation = reader.U64();
        ulong term = reader.U64();
        ulong index = fields.HasFlag(Fields.Index) ? reader.U64() : 0;
        ulong logTerm = fields.HasFlag(Fields.LogTerm) ? reader.U64() : 0;
        ulong commit = fields.HasFlag(Fields.Commit) ? reader.U64() : 0;
        ulong hintIndex = 0;
        ulong hintTerm = 0;
        if (fields.HasFlag(Fields.Hint))
        {
            hintIndex = reader.U64();
            hintTerm = reader.U64();
        }

        ulong context = fields.HasFlag(Fields.Context) ? reader.U64() : 0;
        IReadOnlyList<Entry> entries = fields.HasFlag(Fields.Entries) ? ReadEntries(ref reader) : [];
        SnapshotMetadata? snapshot = null;
        if (fields.HasFlag(Fields.Snapshot))
        {
            var position = new LogPosition(reader.U64(), reader.U64());
            snapshot = new SnapshotMetadata(position, ConfigurationCodec.Decode(reader.Bytes32().Span));
        }

        ReadOnlyMemory<byte> data = fields.HasFlag(Fields.Data) ? reader.Bytes32() : default;
        if (reader.Remaining != 0)
        {
            throw new MessageFormatException(
                $"A message of kind {kind} from node {from} has {reader.Remaining} surplus bytes: it was corrupted in transit. "
                    + "The message is dropped, and Raft sends it again."
            );
        }

        return (
            group,
            new Message
            {
                Kind = kind,
                From = from,
                FromIncarnation = incarnation,
                To = to,
                Term = term,
                Index = index,
                LogTerm = logTerm,
                Commit = commit,
                HintIndex = hintIndex,
                HintTerm = hintTerm,
                Context = context,
                Entries = entries,
                Snapshot = snapshot,
                Data = data,
                Reject = fields.HasFlag(Fields.Reject),
                IsBootstrap = fields.HasFlag(Fields.Founding),
                Transfer = fields.HasFlag(Fields.Transfer),
                IsDiskFull = fields.HasFlag(Fields.NoRoom),
                Hibernate = fields.HasFlag(Fields.Hibernate),
            }
        );
    }

    private static Entry[] ReadEntries(ref FieldReader reader)
    {
        uint count = reader.U32();
        if (count > reader.Remaining / EntryBytes)
        {
            throw new MessageFormatException(
                $"A message declares {count} entries in {reader.Remaining} bytes: it was corrupted in transit. "
                    + "The message is dropped, and Raft sends it again."
            );
        }

        var entries = new Entry[count];
        for (int i = 0; i < entries.Length; i++)
        {
            (ulong index, ulong term, var kind, ulong check) = (reader.U64(), reader.U64(), (EntryKind)reader.U8(), reader.U64());
            entries[i] = new Entry(index, term, kind, reader.Bytes32());
            if (entries[i].Checksum != check)
            {
                throw new MessageFormatException(
                    $"The checksum of entry {index} in a message does not match: "
                        + "the entry was corrupted in the sender's memory or in transit. "
                        + "The message is dropped, and Raft sends it again."
                );
            }
        }

        return entries;
    }

    private static int Size(Message message, byte[]? configuration, out Fields fields)
    {
        int size = FixedBytes;
        fields = Fields.None;
        size += Field(message.Index != 0, Fields.Index, 8, ref fields);
        size += Field(message.LogTerm != 0, Fields.LogTerm, 8, ref fields);
        size += Field(message.Commit != 0, Fields.Commit, 8, ref fields);
        size += Field(message.HintIndex != 0 || message.HintTerm != 0, Fields.Hint, 16, ref fields);
        size += Field(message.Context != 0, Fields.Context, 8, ref fields);
        size += Field(message.Entries.Count > 0, Fields.Entries, 4, ref fields);
        size += Field(configuration is not null, Fields.Snapshot, 20 + (configuration?.Length ?? 0), ref fields);
        size += Field(!message.Data.IsEmpty, Fields.Data, 4 + message.Data.Length, ref fields);
        size += Field(message.Reject, Fields.Reject, 0, ref fields);
        size += Field(message.IsBootstrap, Fields.Founding, 0, ref fields);
        size += Field(message.Transfer, Fields.Transfer, 0, ref fields);
        size += Field(message.IsDiskFull, Fields.NoRoom, 0, ref fields);
        size += Field(message.Hibernate, Fields.Hibernate, 0, ref fields);
        for (int i = 0; i < message.Entries.Count; i++)
        {
            size += EntryBytes + message.Entries[i].Data.Length;
        }

        return size;
    }

    private static int Field(bool present, Fields field, int bytes, ref Fields fields)
    {
        if (!present)
        {
            return 0;
        }

        fields |= field;
        return bytes;
    }
}

/// <summary>A peer sent bytes that cannot be decoded.</summary>
internal sealed class MessageFormatException(string message, Exception? inner = null) : Exception(message, inner);
