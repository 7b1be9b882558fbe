using System.Buffers.Binary;
using Lattice.Protocol;

namespace Lattice.Core.Commands;

/// <summary>Effect of a commit on a locked key. The numbers are part of the state format.</summary>
internal enum IntentKind : byte
{
    /// <summary>The transaction only reads the key.</summary>
    Lock = 0,
    Put = 1,
    Delete = 2,
}

/// <summary>The value of the record that locks a key for a transaction over groups.</summary>
/// <param name="Transaction">Id of the transaction.</param>
/// <param name="Kind">Effect of the commit.</param>
/// <param name="Revision">Revision that a put keeps; 0: it gets that of the commit.</param>
/// <param name="ExpiryMs">Expiry of a put; 0: never.</param>
internal readonly record struct Intent(UInt128 Transaction, IntentKind Kind, ulong Revision = 0, ulong ExpiryMs = 0)
{
    /// <summary>The value of a put follows the header.</summary>
    public const int HeaderSize = 16 + 1 + 8 + 8;

    /// <summary>Reads the transaction from the beginning of a value.</summary>
    public static UInt128 TransactionOf(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.TryReadUInt128BigEndian(value, out UInt128 id) ? id : 0;

    public static Intent Decode(ReadOnlySpan<byte> value)
    {
        var reader = new WireReader(value);
        var intent = new Intent(reader.Id(), (IntentKind)reader.U8(), reader.U64(), reader.U64());
        return reader.Failed ? intent with { Kind = IntentKind.Lock } : intent;
    }

    public byte[] Encode(ReadOnlySpan<byte> value)
    {
        var writer = new WireWriter(HeaderSize);
        writer.Id(Transaction);
        writer.U8((byte)Kind);
        writer.U64(Revision);
        writer.U64(ExpiryMs);
        return [.. writer.Written, .. value];
    }
}
