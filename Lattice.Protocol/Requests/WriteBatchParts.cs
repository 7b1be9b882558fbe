using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>Takes write batches apart, and puts their results together, for nodes that answer a batch command by command.</summary>
internal static class WriteBatchParts
{
    /// <summary>Returns the commands of an application's batch; null if it is malformed.</summary>
    public static List<Command>? ReadCommands(ReadOnlyMemory<byte> batch, out bool hasSession)
    {
        hasSession = false;
        try
        {
            var reader = new FieldReader(batch);
            reader.Version(WriteBatch.Version);
            hasSession = reader.Raw(16).Span.ContainsAnyExcept((byte)0);
            _ = reader.U64();
            var commands = new List<Command>();
            for (uint left = reader.U32(); left > 0; left--)
            {
                commands.Add(ReadCommand(ref reader));
            }

            reader.End();
            return commands;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Reads the results of a batch.</summary>
    /// <returns>For each command the encoded result, and the reason if it was rejected.</returns>
    public static List<(RefusalReason Refusal, ReadOnlyMemory<byte> Bytes)> ReadResults(ReadOnlyMemory<byte> results)
    {
        var reader = new FieldReader(results);
        reader.Version(WriteBatch.Version);
        var read = new List<(RefusalReason, ReadOnlyMemory<byte>)>();
        for (uint left = reader.U32(); left > 0; left--)
        {
            ReadOnlyMemory<byte> rest = reader.Rest;
            CommandResult result = WriteBatch.Read(ref reader);
            read.Add((result.Reason, rest[..^reader.Remaining]));
        }

        return read;
    }

    /// <summary>Encodes the results of a batch.</summary>
    public static byte[] EncodeResults(IReadOnlyCollection<ReadOnlyMemory<byte>> results)
    {
        byte[] bytes = new byte[1 + 4 + results.Sum(result => result.Length)];
        var writer = new FieldWriter(bytes);
        writer.U8(WriteBatch.Version);
        writer.U32((uint)results.Count);
        foreach (ReadOnlyMemory<byte> result in results)
        {
            writer.Raw(result.Span);
        }

        return bytes;
    }

    /// <inheritdoc cref="EncodeResults(IReadOnlyCollection{ReadOnlyMemory{byte}})"/>
    public static byte[] EncodeResults(CommandResult[] results) => EncodeResults([.. results.Select(EncodeResult)]);

    /// <summary>Encodes the result of a rejected command.</summary>
    public static byte[] EncodeRefusal(RefusalReason reason, string message)
    {
        byte[] text = Encoding.UTF8.GetBytes(message);
        byte[] bytes = new byte[1 + 8 + 2 + 2 + text.Length];
        var writer = new FieldWriter(bytes);
        writer.U8((byte)CommandStatus.Refused);
        writer.U64(0);
        writer.U16((ushort)reason);
        writer.Bytes16(text);
        return bytes;
    }

    private static ReadOnlyMemory<byte> EncodeResult(CommandResult result)
    {
        if (result.Status == CommandStatus.Refused)
        {
            return EncodeRefusal(result.Reason, result.Message);
        }

        var writer = new WireWriter();
        writer.U8((byte)result.Status);
        writer.U64(result.Revision);
        writer.U8((byte)result.Records.Count);
        for (int i = 0; i < result.Records.Count; i++)
        {
            if (result.Status == CommandStatus.ConditionFailed)
            {
                writer.U8(result.Held[i] ? (byte)1 : (byte)0);
            }

            LatticeRecord.Write(writer, result.Records[i]);
        }

        return writer.ToArray();
    }

    private static Command ReadCommand(ref FieldReader reader)
    {
        _ = reader.U64();
        var conditions = new Condition[reader.U8()];
        for (int i = 0; i < conditions.Length; i++)
        {
            conditions[i] = ReadCondition(ref reader);
        }

        var operations = new Operation[reader.U8()];
        for (int i = 0; i < operations.Length; i++)
        {
            operations[i] = ReadOperation(ref reader);
        }

        return conditions.Length + operations.Length > 0 ? new Command(conditions, operations) : throw Malformed();
    }

    private static Condition ReadCondition(ref FieldReader reader) =>
        (ConditionKind)reader.U8() switch
        {
            ConditionKind.RevisionEquals => Condition.HasRevision(reader.Bytes16(), reader.U64()),
            ConditionKind.Absent => Condition.IsAbsent(reader.Bytes16()),
            ConditionKind.ValueEquals => Condition.HasValue(reader.Bytes16(), reader.Bytes32()),
            ConditionKind.Exists => Condition.Exists(reader.Bytes16()),
            _ => throw Malformed(),
        };

    private static Operation ReadOperation(ref FieldReader reader)
    {
        var kind = (OperationKind)reader.U8();
        ReadOnlyMemory<byte> key = reader.Bytes16();
        if (kind is OperationKind.Delete or OperationKind.Get)
        {
            return new Operation(kind, key, default, 0);
        }

        var write = new Operation(kind, key, reader.Bytes32(), reader.U64());
        return (kind, write.Value.Length) is (OperationKind.Put, _) or (OperationKind.Increment, sizeof(long)) or (OperationKind.Expire, 0)
            ? write
            : throw Malformed();
    }

    private static WireFormatException Malformed() => new("A command is empty, or has an unknown part.");
}
