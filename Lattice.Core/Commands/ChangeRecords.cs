using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Changes;

namespace Lattice.Core.Commands;

/// <summary>The values of change records: changes of one entry.</summary>
internal static class ChangeRecords
{
    // Watchers get whole records.
    private const int FullBytes = 128 << 10;

    public static IEnumerable<byte[]> Encode(IReadOnlyList<StoredChange> changes)
    {
        for (int next = 0; next < changes.Count; )
        {
            var writer = new WireWriter(1024);
            while (next < changes.Count && writer.Length < FullBytes)
            {
                changes[next++].WriteTo(writer);
            }

            yield return writer.ToArray();
        }
    }

    public static List<StoredChange> Decode(ReadOnlyMemory<byte> value)
    {
        var reader = new FieldReader(value);
        var changes = new List<StoredChange>();
        try
        {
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
