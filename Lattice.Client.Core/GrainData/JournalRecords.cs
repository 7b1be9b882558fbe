using System.Globalization;
using System.Text;

namespace Lattice.Client.Core.GrainData;

/// <summary>An event of a journal. The first one has the version 1.</summary>
internal sealed record StoredEvent(long Version, PlainValue Value);

/// <summary>Reads the records of journals without their classes.</summary>
internal static class JournalRecords
{
    /// <summary>Reads <c>GENERATION VERSION</c>. Returns null for any other value.</summary>
    public static (int Generation, int Version)? ReadHead(ReadOnlyMemory<byte> value) =>
        Encoding.ASCII.GetString(value.Span).Split(' ') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int generation)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out int version)
            ? (generation, version)
            : null;

    /// <summary>Returns the events of an append. If they are no JSON, they count as one event with the append's last version.</summary>
    public static StoredEvent[] ReadEvents(GrainRecord append, ReadOnlyMemory<byte> events)
    {
        PlainValue[] values = PlainJson.ItemsOf(events) ?? [new PlainValue(Json: null, events)];
        long first = append.Number - values.Length + 1;
        return [.. values.Select((value, index) => new StoredEvent(first + index, value))];
    }
}
