using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Etcd.Storage;

/// <summary>
/// Messages in numbered records. A record is a hash, a byte that marks the end of a message, and a piece of the message. The hash is
/// seeded with that of the previous record, so a reader detects both a changed record and one of another history.
/// </summary>
internal sealed class RecordChain(string name)
{
    public const int HeaderBytes = sizeof(ulong) + 1;

    // Makes many small records count, because each is read separately.
    private const int RecordOverhead = 256;

    public static RecordChain Log { get; } = new("log");

    public static RecordChain Images { get; } = new("image");

    public static long CostOf(IEnumerable<Operation> records) => records.Sum(record => (long)record.Value.Length + RecordOverhead);

    public ReadOnlyMemory<byte> KeyOf(long number) => Encoding.ASCII.GetBytes($"{Journal.Prefix}{name}/{number:x16}");

    /// <summary>Returns the records of a message. Advances the extent with each one that is enumerated.</summary>
    public IEnumerable<Operation> Append(Extent extent, byte[] message, int pieceBytes)
    {
        for (int at = 0; at < message.Length; at += pieceBytes)
        {
            int length = Math.Min(pieceBytes, message.Length - at);
            byte[] record = new byte[HeaderBytes + length];
            record[sizeof(ulong)] = at + length == message.Length ? (byte)1 : (byte)0;
            message.AsSpan(at, length).CopyTo(record.AsSpan(HeaderBytes));
            extent.Hash = HashOf(record, extent.Hash);
            BinaryPrimitives.WriteUInt64LittleEndian(record, extent.Hash);
            yield return Operation.Put(KeyOf(extent.End++), record);
        }
    }

    /// <summary>Reads the messages from the end of one extent to that of another, each with the position after it.</summary>
    /// <exception cref="InvalidDataException">A record is missing, or does not continue the chain.</exception>
    public async IAsyncEnumerable<(byte[] Message, Extent After)> ReadAsync(Journal journal, Extent after, Extent until)
    {
        (long next, ulong hash) = (after.End, after.Hash);
        using var message = new MemoryStream();
        while (next < until.End)
        {
            int count = (int)Math.Min(until.End - next, Journal.RecordsPerQuery);
            foreach (LatticeRecord? record in await journal.ReadAsync([.. Enumerable.Range(0, count).Select(i => KeyOf(next + i))]))
            {
                ReadOnlyMemory<byte> value = record?.Value ?? default;
                if (value.Length < HeaderBytes || BinaryPrimitives.ReadUInt64LittleEndian(value.Span) != (hash = HashOf(value.Span, hash)))
                {
                    throw new InvalidDataException($"The record {Encoding.ASCII.GetString(KeyOf(next).Span)} is missing or was changed.");
                }

                next++;
                message.Write(value.Span[HeaderBytes..]);
                if (value.Span[sizeof(ulong)] == 1)
                {
                    yield return (message.ToArray(), new Extent { End = next, Hash = hash });
                    message.SetLength(0);
                }
            }
        }

        if (next != until.End || hash != until.Hash)
        {
            throw new InvalidDataException($"The records {Journal.Prefix}{name}/ do not end as the head says.");
        }
    }

    private static ulong HashOf(ReadOnlySpan<byte> record, ulong previous) => XxHash3.HashToUInt64(record[sizeof(ulong)..], (long)previous);
}
