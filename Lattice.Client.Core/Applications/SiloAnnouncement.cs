using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Grains.Requests;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// The record <c>SERVICE/silos/CLUSTER/ADDRESS/PART</c>, by which a silo says that it runs. It expires unless the silo renews it. A silo
/// has one for its states, one for each grain storage, and one for each stream provider.
/// </summary>
/// <param name="Format">Version of the format.</param>
/// <param name="Application">Name of the silo's program.</param>
/// <param name="Wants">The plan in the options of the stream provider.</param>
/// <param name="Acknowledged">The <see cref="QueueChange.Version"/> for which the silo has stopped publishing.</param>
internal sealed record SiloAnnouncement(int Format, string Application, QueuePlan? Wants = null, long? Acknowledged = null)
{
    public static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(30);

    /// <summary>Null in the other announcements of the silo.</summary>
    public AnnouncedStorage? Storage { get; init; }

    /// <summary>What the silo has noticed about its classes that may cost data. Only the announcement for its states has any.</summary>
    public string[]? Warnings { get; init; }

    /// <summary>
    /// Whether the silo reads a stream provider's queues in turn with other sets of silos. One of version 0.6.0 does not.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SharesQueues { get; init; }

    public string Record { get; } = RecordTag.Silo.Name;

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, LayoutJson.Default.SiloAnnouncement);
}

/// <summary>What a silo does with a grain storage.</summary>
/// <param name="Kinds">The names and grain types of the states that it writes.</param>
/// <param name="Indexes">The indexes that it has acknowledged.</param>
internal sealed record AnnouncedStorage(string[] Kinds, AnnouncedIndex[] Indexes);

/// <summary>An index that a silo maintains.</summary>
/// <param name="Id">Its <see cref="IndexLayout.Id"/>.</param>
/// <param name="DisagreesWith">A silo that gets other values from the same function; null if none is known.</param>
internal sealed record AnnouncedIndex(string Id, string? DisagreesWith);

/// <summary>A <see cref="SiloAnnouncement"/> as it is stored.</summary>
internal sealed record AnnouncedSilo(string Cluster, string Address, string Part, SiloAnnouncement Announcement, ulong Revision)
{
    /// <summary>Returns the <see cref="Part"/> of the announcement for a stream provider.</summary>
    public static string PartOfStreams(string provider) => $"streams-{provider}";

    /// <summary>Returns null for the record of another program.</summary>
    public static AnnouncedSilo? Decode(ScannedRecord found)
    {
        if (ProviderRecords.KindOf(found.Key.Span, found.Record.Value.Span) != RecordKind.Silo)
        {
            return null;
        }

        string[] names = [.. Encoding.UTF8.GetString(found.Key.Span).Split('/').Select(Uri.UnescapeDataString)];
        SiloAnnouncement announcement = JsonSerializer.Deserialize(found.Record.Value.Span, LayoutJson.Default.SiloAnnouncement)!;
        return new AnnouncedSilo(Cluster: names[2], Address: names[3], Part: names[4], announcement, found.Record.Revision);
    }
}
