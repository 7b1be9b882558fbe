using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;
using Lattice.Orleans.Connections;

namespace Lattice.Orleans.Reminders;

/// <summary>Value of a reminder's record, as JSON.</summary>
internal sealed record ReminderRow(string Grain, string Name, DateTime StartAt, TimeSpan Period, int Format = RecordFormat.Current)
{
    public static byte[] Encode(ReminderEntry entry) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new ReminderRow(entry.GrainId.ToString(), entry.ReminderName, entry.StartAt, entry.Period),
            ReminderRowJson.Default.ReminderRow
        );

    public static ReminderEntry Decode(LatticeRecord record)
    {
        ReminderRow row = JsonSerializer.Deserialize(record.Value.Span, ReminderRowJson.Default.ReminderRow)!;
        RecordFormat.Check(row.Format, $"The reminder '{row.Name}'");
        return new ReminderEntry
        {
            GrainId = GrainId.Parse(row.Grain),
            ReminderName = row.Name,
            StartAt = row.StartAt,
            Period = row.Period,
            ETag = ETag.Of(record.Revision),
        };
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ReminderRow))]
internal sealed partial class ReminderRowJson : JsonSerializerContext;
