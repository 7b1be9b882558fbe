using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Lattice.Client.Core.Applications;

/// <summary>
/// Changes the membership table of an application, as the silos that remain would after the loss of the others. It is needed for a table
/// that a silo of version 0.6.0 has written last. Any other names its history, from which the silos conclude this by themselves.
/// </summary>
internal static class LostSilos
{
    /// <summary>
    /// Orleans ignores a table with a lower version than it knows. A silo may know any version of the lost time, also from the gossip of
    /// other silos. There are fewer than these, and an int still lasts for thousands of recoveries.
    /// </summary>
    public const int LostVersions = 100_000;

    /// <summary>
    /// Returns the table with all silos declared dead. New silos then neither wait for them nor call their grains, and one that still runs
    /// stops. Returns null for a value that is no such table.
    /// </summary>
    /// <param name="skipsLostVersions">False while nodes of version 0.6.0 may take part, because all have to write the same bytes.</param>
    public static byte[]? DeclareDead(ReadOnlySpan<byte> value, bool skipsLostVersions = false)
    {
        if (!RecordTag.Membership.IsIn(value))
        {
            return null;
        }

        try
        {
            JsonNode table = JsonNode.Parse(value)!;
            int version = (table["version"]?.GetValue<int>() ?? 0) + (skipsLostVersions ? LostVersions : 1);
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
