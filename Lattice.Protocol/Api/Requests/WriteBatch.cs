using System.Buffers.Binary;
using System.Security.Cryptography;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Grains.Requests;

/// <summary>Encodes write batches and decodes their results (<c>docs/internals/wire-format.md</c>).</summary>
public static class WriteBatch
{
    /// <summary>Version of a batch and of its results.</summary>
    internal const byte Version = 1;

    /// <summary>
    /// Version of a batch that only nodes may send: its commands can move slots between groups. Its results have <see cref="Version"/>.
    /// </summary>
    internal const byte InternalVersion = 2;

    /// <summary>Size of the fields before the first command. The last one is the number of commands.</summary>
    internal const int HeaderBytes = 1 + 16 + 8 + 4;

    // Layout: version u8, count u32; first result: status u8, revision u64, code u16.
    private const int FirstStatusAt = 1 + 4;
    private const int FirstReasonAt = FirstStatusAt + 1 + 8;

    /// <summary>Creates the id of a new session with a group.</summary>
    /// <param name="applied">Index of an entry that the group has applied (<see cref="QueryBatch.AppliedIndexOf"/>).</param>
    public static Guid NewSession(ulong applied) => NewSession(applied, RandomNumberGenerator.Fill);

    internal static Guid NewSession(ulong applied, Action<Span<byte>> fillRandomly)
    {
        Span<byte> id = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(id, applied);
        fillRandomly(id[8..]);
        return new Guid(id);
    }

    /// <summary>Returns the encoded size of a command in bytes.</summary>
    public static int SizeOf(Command command)
    {
        int size = 8 + 1 + 1 + (command.Step is { } step ? 1 + step.Size : 0);
        for (int i = 0; i < command.Conditions.Count; i++)
        {
            Condition condition = command.Conditions[i];
            size +=
                3
                + condition.Key.Length
                + condition.Kind switch
                {
                    ConditionKind.RevisionEquals => 8,
                    ConditionKind.ValueEquals => 4 + condition.Value.Length,
                    _ => 0,
                };
        }

        for (int i = 0; i < command.Operations.Count; i++)
        {
            Operation operation = command.Operations[i];
            size +=
                3
                + operation.Key.Length
                + operation.Kind switch
                {
                    OperationKind.Put or OperationKind.Increment or OperationKind.Expire => 12 + operation.Value.Length,
                    Operation.Import => 20 + operation.Value.Length,
                    _ => 0,
                };
        }

        return size;
    }

    /// <summary>
    /// Encodes a batch without a session. The group does not deduplicate it, so it must not be retried if its outcome is unknown.
    /// </summary>
    public static byte[] Encode(IReadOnlyList<Command> commands) => Encode(Guid.Empty, 0, [.. commands.Select(c => (0UL, c))]);

    /// <summary>Encodes a batch of a session.</summary>
    /// <param name="client">Session id from <see cref="NewSession(ulong)"/>.</param>
    /// <param name="lowest">Lowest sequence number whose result the session still needs.</param>
    /// <param name="commands">The commands with their sequence numbers.</param>
    public static byte[] Encode(Guid client, ulong lowest, IReadOnlyList<(ulong Sequence, Command Command)> commands) =>
        Encode(Version, client, lowest, commands);

    /// <summary>Encodes commands that only nodes may send. They have no session.</summary>
    internal static byte[] EncodeInternal(params IEnumerable<Command> commands) =>
        Encode(InternalVersion, Guid.Empty, 0, [.. commands.Select(c => (0UL, c))]);

    private static byte[] Encode(byte version, Guid client, ulong lowest, IReadOnlyList<(ulong Sequence, Command Command)> commands)
    {
        int size = HeaderBytes;
        for (int i = 0; i < commands.Count; i++)
        {
            size += SizeOf(commands[i].Command);
        }

        byte[] batch = new byte[size];
        var writer = new FieldWriter(batch);
        writer.U8(version);
        writer.Raw(client.ToByteArray());
        writer.U64(lowest);
        writer.U32((uint)commands.Count);
        for (int i = 0; i < commands.Count; i++)
        {
            Write(ref writer, commands[i].Sequence, commands[i].Command);
        }

        return batch;
    }

    /// <summary>
    /// Returns whether the group rejected a batch because it may have discarded the session. The batch had no effect this time.
    /// If it was sent before, the earlier attempt may have been executed.
    /// </summary>
    public static bool IsSessionForgotten(ReadOnlyMemory<byte> results)
    {
        ReadOnlySpan<byte> bytes = results.Span;
        return bytes.Length >= FirstReasonAt + sizeof(ushort)
            && bytes[FirstStatusAt] == (byte)CommandStatus.Refused
            && BinaryPrimitives.ReadUInt16LittleEndian(bytes[FirstReasonAt..]) == (ushort)RefusalReason.SessionForgotten;
    }

    /// <summary>Decodes the results of a batch, in the order of its commands.</summary>
    /// <exception cref="WireFormatException">The bytes are not a valid result.</exception>
    public static CommandResult[] DecodeResults(ReadOnlyMemory<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        reader.Version(Version);
        uint count = reader.U32();
        if (count > bytes.Length)
        {
            throw new WireFormatException($"The response claims {count} results in {bytes.Length} bytes: it was corrupted in transit.");
        }

        var results = new CommandResult[count];
        for (int i = 0; i < results.Length; i++)
        {
            results[i] = Read(ref reader);
        }

        reader.End();
        return results;
    }

    private static void Write(ref FieldWriter writer, ulong sequence, Command command)
    {
        writer.U64(sequence);
        writer.U8(checked((byte)(command.Conditions.Count + (command.Step is null ? 0 : 1))));
        if (command.Step is { } step)
        {
            writer.U8(TransactionStep.Marker);
            step.WriteTo(ref writer);
        }

        for (int i = 0; i < command.Conditions.Count; i++)
        {
            Condition condition = command.Conditions[i];
            writer.U8((byte)condition.Kind);
            writer.Bytes16(condition.Key.Span);
            if (condition.Kind == ConditionKind.RevisionEquals)
            {
                writer.U64(condition.Revision);
            }
            else if (condition.Kind == ConditionKind.ValueEquals)
            {
                writer.Bytes32(condition.Value.Span);
            }
        }

        writer.U8(checked((byte)command.Operations.Count));
        for (int i = 0; i < command.Operations.Count; i++)
        {
            Operation operation = command.Operations[i];
            if (operation.Lease != 0)
            {
                throw new ArgumentException("A write batch cannot contain a put with a lease. Use LatticeClient.", nameof(command));
            }

            writer.U8((byte)operation.Kind);
            writer.Bytes16(operation.Key.Span);
            if (operation.Kind is OperationKind.Put or OperationKind.Increment or OperationKind.Expire)
            {
                writer.Bytes32(operation.Value.Span);
                writer.U64(operation.TimeToLiveMs);
            }
            else if (operation.Kind == Operation.Import)
            {
                writer.Bytes32(operation.Value.Span);
                writer.U64(operation.Revision);
                writer.U64(operation.ExpiryMs);
            }
        }
    }

    internal static CommandResult Read(ref FieldReader reader)
    {
        var status = (CommandStatus)reader.U8();
        ulong revision = reader.U64();
        switch (status)
        {
            case CommandStatus.Done:
            {
                var records = new LatticeRecord?[reader.U8()];
                for (int i = 0; i < records.Length; i++)
                {
                    records[i] = LatticeRecord.Read(ref reader);
                }

                return new CommandResult(status, revision, records, [], RefusalReason.None, "");
            }

            case CommandStatus.ConditionFailed:
            {
                var held = new bool[reader.U8()];
                var records = new LatticeRecord?[held.Length];
                for (int i = 0; i < held.Length; i++)
                {
                    held[i] = reader.U8() != 0;
                    records[i] = LatticeRecord.Read(ref reader);
                }

                return new CommandResult(status, revision, records, held, RefusalReason.None, "");
            }

            case CommandStatus.Refused:
                return new CommandResult(status, revision, [], [], (RefusalReason)reader.U16(), reader.Text16());
            default:
                throw new WireFormatException($"The response has the unknown status {(byte)status}: the server runs another version.");
        }
    }
}
