using System.Text;
using Lattice.Protocol;

namespace Lattice.Grains.Requests;

/// <summary>The encoded commands of a write batch, which can be sent to different groups.</summary>
internal sealed class WriteBatchParts
{
    private readonly List<Part> _commands = [];

    private WriteBatchParts(Guid session, ulong lowest) => (Session, Lowest) = (session, lowest);

    /// <summary>A command.</summary>
    /// <param name="Key">Its first key; empty if it has none.</param>
    /// <param name="Bytes">The encoded command.</param>
    public readonly record struct Part(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Bytes);

    /// <summary>Id of the session; empty for none.</summary>
    public Guid Session { get; }

    /// <summary>Lowest sequence whose result the client still needs.</summary>
    public ulong Lowest { get; }

    public IReadOnlyList<Part> Commands => _commands;

    /// <summary>Reads a batch.</summary>
    /// <returns>The parts; null if the batch is malformed.</returns>
    public static WriteBatchParts? Read(ReadOnlyMemory<byte> batch)
    {
        try
        {
            var reader = new FieldReader(batch);
            reader.Version(WriteBatch.Version);
            var parts = new WriteBatchParts(new Guid(reader.Raw(16).Span), reader.U64());
            for (uint left = reader.U32(); left > 0; left--)
            {
                ReadOnlyMemory<byte> rest = reader.Rest;
                ReadOnlyMemory<byte> key = ReadCommand(ref reader);
                parts._commands.Add(new Part(key, rest[..^reader.Remaining]));
            }

            reader.End();
            return parts;
        }
        catch (WireFormatException)
        {
            return null;
        }
    }

    /// <summary>Encodes a batch with some of the commands.</summary>
    /// <param name="session">Id of the session in the group that gets the batch.</param>
    /// <param name="commands">Numbers of the commands.</param>
    public byte[] Encode(Guid session, IReadOnlyCollection<int> commands)
    {
        byte[] batch = new byte[WriteBatch.HeaderBytes + commands.Sum(i => _commands[i].Bytes.Length)];
        var writer = new FieldWriter(batch);
        writer.U8(WriteBatch.Version);
        writer.Raw(session.ToByteArray());
        writer.U64(Lowest);
        writer.U32((uint)commands.Count);
        foreach (int i in commands)
        {
            writer.Raw(_commands[i].Bytes.Span);
        }

        return batch;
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

    /// <summary>Reads a command; returns its first key.</summary>
    private static ReadOnlyMemory<byte> ReadCommand(ref FieldReader reader)
    {
        _ = reader.U64();
        ReadOnlyMemory<byte> first = default;
        for (int left = reader.U8(); left > 0; left--)
        {
            var kind = (ConditionKind)reader.U8();
            ReadOnlyMemory<byte> key = reader.Bytes16();
            first = first.IsEmpty ? key : first;
            if (kind == ConditionKind.RevisionEquals)
            {
                _ = reader.U64();
            }
            else if (kind == ConditionKind.ValueEquals)
            {
                _ = reader.Bytes32();
            }
        }

        for (int left = reader.U8(); left > 0; left--)
        {
            var kind = (OperationKind)reader.U8();
            ReadOnlyMemory<byte> key = reader.Bytes16();
            first = first.IsEmpty ? key : first;
            if (kind is OperationKind.Put or OperationKind.Increment or OperationKind.Expire)
            {
                _ = reader.Bytes32();
                _ = reader.U64();
            }
        }

        return first;
    }
}
