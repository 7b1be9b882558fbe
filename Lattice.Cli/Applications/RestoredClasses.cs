using System.Text;
using System.Text.Json.Nodes;
using Lattice.Client;
using Lattice.Client.Core.Applications;
using Lattice.Grains.Requests;

namespace Lattice.Cli.Applications;

/// <summary>
/// Adds the versions of classes from a backup to those that the cluster has (<c>docs/internals/classes.md</c>). Without them, silos could
/// not tell which members of the restored states another version needs.
/// </summary>
internal static class RestoredClasses
{
    private const int MaxConflicts = 100;

    public static async Task AddAsync(ILatticeClient client, byte[] key, byte[] value)
    {
        var parts = new StateParts([.. key[..(Array.IndexOf(key, (byte)'/') + 1)], .. RecordKey.Prefix(Folders.StateParts)]);
        for (int conflicts = 0; conflicts < MaxConflicts; conflicts++)
        {
            (LatticeRecord? record, ReadOnlyMemory<byte>? present) = await parts.ReadAsync(client, key, CancellationToken.None);
            IReadOnlyList<Operation> writes = [Operation.Put(key, value)];
            if (present is { } stored)
            {
                var restored = new LatticeRecord(value, Revision: 0, ExpiresAt: null);
                (_, ReadOnlyMemory<byte>? former) = await parts.ReadAsync(client, key, restored, CancellationToken.None);
                writes = parts.Write(key, Merge(former ?? stored, stored), compresses: true).Writes;
            }

            if ((await client.ExecuteAsync(new Command([StreamQueue.IsUnchanged(key, record)], writes))).Status == CommandStatus.Done)
            {
                return;
            }
        }

        throw new LatticeOverloadedException("Silos keep changing the layout of the application's classes.");
    }

    private static byte[] Merge(ReadOnlyMemory<byte> restored, ReadOnlyMemory<byte> present)
    {
        JsonNode layout = JsonNode.Parse(present.Span)!;
        JsonArray classes = layout["classes"]!.AsArray();
        foreach (JsonNode former in ItemsOf(JsonNode.Parse(restored.Span)!, "classes"))
        {
            if (ItemsOf(layout, "classes").FirstOrDefault(known => NamesOf(known).Intersect(NamesOf(former)).Any()) is { } same)
            {
                MergeClass(former, into: same);
            }
            else
            {
                classes.Add(former.DeepClone());
            }
        }

        return Encoding.UTF8.GetBytes(layout.ToJsonString());
    }

    /// <summary>The backup's versions come first. A declaration of the cluster may have corrected one of the backup.</summary>
    private static void MergeClass(JsonNode former, JsonNode into)
    {
        JsonNode[] present = [.. ItemsOf(into, "versions")];
        JsonNode[] restored =
        [
            .. ItemsOf(former, "versions").Select(version => Array.Find(present, next => IsSame(next, version)) ?? version),
        ];
        if (restored.Except(present).Any())
        {
            into["versions"] = ArrayOf(restored.Union(present));
        }

        into["names"] = ArrayOf(ItemsOf(into, "names").UnionBy(ItemsOf(former, "names"), name => name.GetValue<string>()));
        JsonNode[] declared = [.. ItemsOf(into, "renamed"), .. ItemsOf(into, "replaced")];
        foreach (string kind in (string[])["renamed", "replaced"])
        {
            IEnumerable<JsonNode> added = ItemsOf(former, kind)
                .Where(change => !Array.Exists(declared, next => JsonNode.DeepEquals(next, change)));
            into[kind] = ArrayOf(added.Concat(ItemsOf(into, kind)));
        }
    }

    private static bool IsSame(JsonNode first, JsonNode second) =>
        JsonNode.DeepEquals(first["members"], second["members"]) && JsonNode.DeepEquals(first["conversions"], second["conversions"]);

    private static IEnumerable<string> NamesOf(JsonNode record) => ItemsOf(record, "names").Select(name => name.GetValue<string>());

    private static IEnumerable<JsonNode> ItemsOf(JsonNode owner, string member) => owner[member]!.AsArray().OfType<JsonNode>();

    private static JsonArray ArrayOf(IEnumerable<JsonNode> items) => [.. items.Select(item => item.DeepClone())];
}
