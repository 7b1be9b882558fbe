using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>Role of a command in a transaction. The numbers are part of the wire format.</summary>
internal enum TransactionPhase : byte
{
    /// <summary>A command on one slot, without system keys.</summary>
    None = 0,

    /// <summary>A whole transaction on any slots of one group.</summary>
    Execute = 1,

    /// <summary>Locks the keys if the conditions hold, and stores the effects as intents.</summary>
    Prepare = 2,

    /// <summary>Locks the keys of the conditions, and reports the conditions even if all hold.</summary>
    Inspect = 3,

    /// <summary>Applies the intents of the step's keys, and unlocks them.</summary>
    Commit = 4,

    /// <summary>Discards the intents of the step's keys.</summary>
    Abort = 5,

    /// <summary>The last part of a transaction over groups. It is executed without locks, and commits the other parts.</summary>
    Decide = 6,
}

/// <summary>A key with the revision of its record.</summary>
internal readonly record struct KeyRevision(ReadOnlyMemory<byte> Key, ulong Revision);

/// <summary>Makes a command a transaction over slots, or a part of one (<c>docs/internals/transactions.md</c>).</summary>
/// <param name="Phase">Role of the command.</param>
/// <param name="Id">Id of the transaction; 0 within one group.</param>
/// <param name="Keys">
/// Execute and prepare: records that are deleted if they have the revision. Commit: the keys with their new revision. Abort: the keys.
/// Decide: the keys of the other parts, with the lowest revision that they may get.
/// </param>
internal sealed record TransactionStep(TransactionPhase Phase, UInt128 Id, IReadOnlyList<KeyRevision> Keys)
{
    /// <summary>The step takes the place of the first condition, with this kind.</summary>
    public const byte Marker = 5;

    public const int MaxKeys = 4096;

    public static TransactionStep Execute { get; } = new(TransactionPhase.Execute, 0, []);

    /// <summary>Size without the marker.</summary>
    public int Size => 1 + 16 + 2 + Keys.Sum(key => 2 + key.Key.Length + 8);

    /// <exception cref="WireFormatException">The bytes are not a step.</exception>
    public static TransactionStep Read(ref FieldReader reader)
    {
        var phase = (TransactionPhase)reader.U8();
        var id = new UInt128(reader.U64(), reader.U64());
        var keys = new List<KeyRevision>();
        for (int left = reader.U16(); left > 0; left--)
        {
            keys.Add(new KeyRevision(reader.Bytes16(), reader.U64()));
        }

        return new TransactionStep(phase, id, keys);
    }

    /// <summary>
    /// A step that names each of the keys with the same revision. It copies them: the step may be sent after the transaction has returned,
    /// and its caller may then reuse its buffers.
    /// </summary>
    public static TransactionStep Of(TransactionPhase phase, UInt128 id, IEnumerable<ReadOnlyMemory<byte>> keys, ulong revision) =>
        new(phase, id, [.. keys.Select(key => new KeyRevision(key.ToArray(), revision))]);

    /// <summary>The record of a committed transaction has its encoded commit step as its value.</summary>
    public byte[] Encode()
    {
        byte[] bytes = new byte[Size];
        var writer = new FieldWriter(bytes);
        WriteTo(ref writer);
        return bytes;
    }

    public void WriteTo(ref FieldWriter writer)
    {
        writer.U8((byte)Phase);
        writer.U64((ulong)(Id >> 64));
        writer.U64((ulong)Id);
        writer.U16(checked((ushort)Keys.Count));
        foreach (KeyRevision key in Keys)
        {
            writer.Bytes16(key.Key.Span);
            writer.U64(key.Revision);
        }
    }
}
