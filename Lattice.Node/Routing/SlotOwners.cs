using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lattice.Core.Catalog;
using Lattice.Grains.Requests;

namespace Lattice.Node.Routing;

/// <summary>The owners of slots that each page of a scan needs, computed once for a catalog. Thread-safe.</summary>
public sealed class SlotOwners
{
    private static readonly ConditionalWeakTable<SystemCatalog, SlotOwners> Known = [];

    private readonly SystemCatalog _catalog;
    private readonly Dictionary<uint, uint[]> _groups;
    private readonly ConcurrentDictionary<uint, ulong> _hashes = new();

    private SlotOwners(SystemCatalog catalog)
    {
        _catalog = catalog;

        // The pair of home group and owner changes only where a range of one of the two maps begins.
        _groups = catalog
            .Slots.Concat(catalog.Map)
            .GroupBy(range => catalog.FirstGroupOf(range.First)!.Value, range => catalog.GroupOf(range.First)!.Value)
            .ToDictionary(home => home.Key, home => home.Append(home.Key).Distinct().ToArray());
    }

    public static SlotOwners Of(SystemCatalog catalog) => Known.GetValue(catalog, static c => new SlotOwners(c));

    /// <summary>A home group, and the groups that have its slots now.</summary>
    internal uint[] GroupsOf(uint home) => _groups.GetValueOrDefault(home) ?? [home];

    /// <summary>Encodes a page of a scan, which the group rejects if its slots are not those of the catalog.</summary>
    public byte[] EncodeScan(uint group, ScanPage page) => QueryBatch.EncodeScan(page, _catalog.HasMoves ? HashOf(group) : null);

    /// <summary>The hash of a group's slots; 0 for an unknown group, so that requests cannot fill the cache.</summary>
    internal ulong HashOf(uint group) =>
        group > _catalog.Groups.Length
            ? 0
            : _hashes.GetOrAdd(group, static (id, catalog) => SlotSet.Of(slot => catalog.GroupOf(slot) == id).Hash, _catalog);
}
