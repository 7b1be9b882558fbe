using System.Buffers.Binary;

namespace Lattice.Core.Storage;

/// <summary>
/// A record of the state, or the absence of one. Immutable: the cache, effects and answers share its bytes. Of a record that a
/// command replaces, it may hold only the beginning of the value, or nothing of it.
/// </summary>
public readonly struct StateRecord
{
    internal const int HeaderSize = HashSize + 16;

    internal const int HashSize = 16;

    private readonly byte[]? _row;

    internal StateRecord(byte[]? row)
        : this(row, row is null ? 0 : row.Length - HeaderSize) { }

    internal StateRecord(byte[]? row, int valueLength) => (_row, ValueLength) = (row, valueLength);

    internal StateRecord(uint group, ReadOnlySpan<byte> key, ulong revision, ulong expiry, ReadOnlySpan<byte> value)
    {
        _row = GC.AllocateUninitializedArray<byte>(HeaderSize + value.Length);
        ValueLength = value.Length;
        BinaryPrimitives.WriteUInt64LittleEndian(_row.AsSpan(HashSize), revision);
        BinaryPrimitives.WriteUInt64LittleEndian(_row.AsSpan(HashSize + 8), expiry);
        value.CopyTo(_row.AsSpan(HeaderSize));
        BinaryPrimitives.WriteUInt128LittleEndian(_row, RowHash.Of(group, RowKind.Record, key, _row.AsSpan(HashSize)));
    }

    /// <summary>Whether there is a record.</summary>
    public bool Exists => _row is not null;

    /// <summary>Revision of the command that wrote it; 0 if there is no record.</summary>
    public ulong Revision => _row is null ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(_row.AsSpan(HashSize));

    /// <summary>Expiry in milliseconds since 1970, by the group's clock; 0 if it never expires.</summary>
    public ulong ExpiryMs => _row is null ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(_row.AsSpan(HashSize + 8));

    /// <summary>Size of the whole value; 0 if there is no record.</summary>
    internal int ValueLength { get; }

    /// <summary>Whether it holds the whole value.</summary>
    public bool IsWhole => _row is null || _row.Length == HeaderSize + ValueLength;

    /// <summary>The value; empty if there is no record.</summary>
    /// <exception cref="InvalidOperationException">It holds only the beginning of the value.</exception>
    public ReadOnlyMemory<byte> Value =>
        _row is null ? default
        : IsWhole ? _row.AsMemory(HeaderSize)
        : throw new InvalidOperationException($"Only the beginning of the record's value, which has {ValueLength} bytes, was read.");

    /// <summary>Hash, revision, expiry and value; of the value, perhaps only the beginning.</summary>
    internal ReadOnlyMemory<byte> Row => _row;

    /// <summary>The hash in the row; 0 if there is no record.</summary>
    internal UInt128 Hash => _row is null ? default : BinaryPrimitives.ReadUInt128LittleEndian(_row);

    internal byte[]? RawRow => _row;

    internal ReadOnlySpan<byte> ValueSpan => Value.Span;

    /// <summary>Of a system record: the value, or at least 32 bytes of a large one.</summary>
    internal ReadOnlySpan<byte> ValueStart => _row is null ? default : _row.AsSpan(HeaderSize);

    /// <summary>The record as clients see it at a time: an expired one does not exist, even if it is not removed yet.</summary>
    public StateRecord VisibleAt(ulong clockMs) => IsExpired(ExpiryMs, clockMs) ? default : this;

    /// <summary>Whether a row is a whole record that matches its own hash.</summary>
    internal static bool IsSound(uint group, ReadOnlySpan<byte> key, ReadOnlySpan<byte> row) =>
        row.Length >= HeaderSize
        && BinaryPrimitives.ReadUInt128LittleEndian(row) == RowHash.Of(group, RowKind.Record, key, row[HashSize..]);

    internal static bool IsExpired(ulong expiryMs, ulong clockMs) => expiryMs != 0 && expiryMs <= clockMs;
}

/// <summary>The change of one record by a command or the clock.</summary>
/// <param name="Key">Key of the record.</param>
/// <param name="Before">The record before; also if it had expired but was not removed yet.</param>
/// <param name="After">The record after.</param>
public readonly record struct Effect(ReadOnlyMemory<byte> Key, StateRecord Before, StateRecord After);

/// <summary>The row of a record at a cursor.</summary>
internal readonly ref struct RowView(ReadOnlySpan<byte> row)
{
    private readonly ReadOnlySpan<byte> _row = row;

    public UInt128 Hash => BinaryPrimitives.ReadUInt128LittleEndian(_row);

    public ulong Revision => BinaryPrimitives.ReadUInt64LittleEndian(_row[16..]);

    public ulong ExpiryMs => BinaryPrimitives.ReadUInt64LittleEndian(_row[24..]);

    public ReadOnlySpan<byte> Value => _row[StateRecord.HeaderSize..];
}
