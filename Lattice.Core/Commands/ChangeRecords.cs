using Lattice.Core.Upgrade;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Changes;

namespace Lattice.Core.Commands;

/// <summary>The values of change records: changes of one entry.</summary>
internal static class ChangeRecords
{
    // Watchers get whole records.
    private const int FullBytes = 128 << 10;

    // A record counts for the share of each of its topics, so those with several stay small.
    private const int FullBytesIfMixed = 4 << 10;

    /// <summary>Divides changes into records, and keeps their order.</summary>
    /// <param name="changes">The changes of an entry.</param>
    /// <param name="rules">Those of the entry.</param>
    public static IEnumerable<byte[]> Encode(IReadOnlyList<StoredChange> changes, EntryRules rules)
    {
        for (int next = 0; next < changes.Count; )
        {
            var writer = new WireWriter(1024);
            StoredChange first = changes[next];
            bool isMixed = false;
            while (next < changes.Count && writer.Length < FullBytes)
            {
                StoredChange change = changes[next];
                isMixed |= rules.SeparatesTopics && !change.Topic.SequenceEqual(first.Topic);
                if (isMixed && writer.Length + change.ContentBytes > FullBytesIfMixed)
                {
                    break;
                }

                change.WriteTo(writer);
                next++;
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
