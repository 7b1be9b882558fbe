using System.Buffers.Binary;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Changes;

namespace Lattice.Core.Commands;

/// <summary>The values of change records: the group's clock, then changes of one entry.</summary>
internal static class ChangeRecords
{
    // Watchers get whole records.
    private const int FullBytes = 128 << 10;

    public static IEnumerable<byte[]> Encode(IReadOnlyList<StoredChange> changes, ulong clockMs)
    {
        for (int next = 0; next < changes.Count; )
        {
            var writer = new WireWriter(1024);
            writer.U64(clockMs);
            while (next < changes.Count && writer.Length < FullBytes)
            {
                changes[next++].WriteTo(writer);
            }

            yield return writer.ToArray();
        }
    }

    public static ulong ClockOf(ReadOnlySpan<byte> value) =>
        BinaryPrimitives.TryReadUInt64LittleEndian(value, out ulong clockMs) ? clockMs : 0;

    public static List<StoredChange> Decode(ReadOnlyMemory<byte> value)
    {
        var reader = new FieldReader(value);
        var changes = new List<StoredChange>();
        try
        {
            _ = reader.U64();
            while (reader.Remaining > 0)
            {
                changes.Add(StoredChange.Read(ref reader));
            }

            return changes;
        }
        catch (WireFormatException)
        {
            // The record matches its hash, so a client wrote it before the prefix was reserved.
            return [];
        }
    }
}
