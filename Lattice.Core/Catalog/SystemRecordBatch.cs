using Lattice.Grains.Requests;

namespace Lattice.Core.Catalog;

/// <summary>Encodes batches that read or write one record of the system group.</summary>
public static class SystemRecordBatch
{
    public static byte[] Read(ReadOnlyMemory<byte> key) => QueryBatch.EncodeGets([key]);

    public static SystemValue DecodeRead(ReadOnlyMemory<byte> result) => ValueOf(QueryBatch.DecodeGets(result)[0]);

    /// <param name="key">Key of the record.</param>
    /// <param name="value">The new value; null to delete the record.</param>
    /// <param name="conditions">Preconditions.</param>
    public static byte[] Write(ReadOnlyMemory<byte> key, byte[]? value, params Condition[] conditions) =>
        WriteBatch.Encode([Change(key, value, conditions)]);

    /// <inheritdoc cref="Write"/>
    public static Command Change(ReadOnlyMemory<byte> key, byte[]? value, params Condition[] conditions) =>
        new(conditions, [value is null ? Operation.Delete(key) : Operation.Put(key, value)]);

    /// <summary>Requires that the record has the revision at which it was read; 0: that it does not exist.</summary>
    public static Condition IsUnchanged(ReadOnlyMemory<byte> key, ulong revision) =>
        revision == 0 ? Condition.IsAbsent(key) : Condition.HasRevision(key, revision);

    public static SystemValue ValueOf(LatticeRecord? record) =>
        record is null ? SystemValue.None : new SystemValue(record.Revision, record.Value);
}
