using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Lattice.Client.Core.Applications;

/// <summary>Changes the membership table of an application, as the silos that remain would after the loss of the others.</summary>
internal static class LostSilos
{
    /// <summary>
    /// Returns the table with all silos declared dead. New silos then neither wait for them nor call their grains, and one that still runs
    /// stops. Returns null for a value that is no such table.
    /// </summary>
    public static byte[]? DeclareDead(ReadOnlySpan<byte> value)
    {
        if (!RecordTag.Membership.IsIn(value))
        {
            return null;
        }

        try
        {
            JsonNode table = JsonNode.Parse(value)!;
            int version = (table["version"]?.GetValue<int>() ?? 0) + 1;
            table["version"] = version;
            foreach (JsonObject silo in table["silos"]?.AsArray().OfType<JsonObject>() ?? [])
            {
                if (silo["status"]?.GetValue<string>() != "Dead")
                {
                    (silo["status"], silo["changed"]) = ("Dead", version);
                }
            }

            return Encoding.UTF8.GetBytes(table.ToJsonString());
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException or ArgumentException)
        {
            return null;
        }
    }
}
