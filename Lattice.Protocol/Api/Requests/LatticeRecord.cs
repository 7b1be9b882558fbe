using Lattice.Protocol;

namespace Lattice.Grains.Requests;

/// <summary>A record as read.</summary>
/// <param name="Value">Value of the record; empty for a scan of keys only.</param>
/// <param name="Revision">
/// Revision of the group after the command that wrote the record. Increases with every change of the record.
/// </param>
/// <param name="ExpiresAt">
/// Time of expiry by the group's clock, which <c>lattice status</c> compares with the wall clock. Null if the record never
/// expires. <see cref="DateTimeOffset.MaxValue"/> if the time exceeds the range of .NET.
/// </param>
public sealed record LatticeRecord(ReadOnlyMemory<byte> Value, ulong Revision, DateTimeOffset? ExpiresAt)
{
    /// <summary>The value as UTF-8 text.</summary>
    public string Text => System.Text.Encoding.UTF8.GetString(Value.Span);

    private static readonly ulong LatestUnixMs = (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Decodes a record of a result; null if it does not exist.</summary>
    internal static LatticeRecord? Read(ref FieldReader reader)
    {
        if (reader.U8() == 0)
        {
            return null;
        }

        ulong revision = reader.U64();
        ulong expiry = reader.U64();
        return Of(reader.Bytes32(), revision, expiry);
    }

    internal static void Write(WireWriter writer, LatticeRecord? record)
    {
        writer.U8(record is null ? (byte)0 : (byte)1);
        if (record is not null)
        {
            writer.U64(record.Revision);
            writer.U64((ulong)(record.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0));
            writer.Bytes32(record.Value.Span);
        }
    }

    internal static LatticeRecord Of(ReadOnlyMemory<byte> value, ulong revision, ulong expiryMs) =>
        new(value, revision, expiryMs == 0 ? null : MomentOf(expiryMs));

    /// <summary>Accepts any stored expiry so that one record cannot make others unreadable.</summary>
    private static DateTimeOffset MomentOf(ulong unixMs) =>
        unixMs > LatestUnixMs ? DateTimeOffset.MaxValue : DateTimeOffset.FromUnixTimeMilliseconds((long)unixMs);
}

/// <summary>A record in the result of a scan.</summary>
/// <param name="Key">Key of the record.</param>
/// <param name="Record">The record.</param>
public sealed record ScannedRecord(ReadOnlyMemory<byte> Key, LatticeRecord Record)
{
    /// <summary>The key as UTF-8 text.</summary>
    public string KeyText => System.Text.Encoding.UTF8.GetString(Key.Span);
}
