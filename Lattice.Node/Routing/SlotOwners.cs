using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Lattice.Core.Catalog;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Node.Routing;

/// <summary>The owners of slots that each page of a scan needs, computed once for a catalog. Thread-safe.</summary>
public sealed class SlotOwners
{
    private static readonly ConditionalWeakTable<SystemCatalog, SlotOwners> Known = [];

    private readonly SystemCatalog _catalog;
    private readonly ConcurrentDictionary<uint, ulong> _hashes = new();

    private SlotOwners(SystemCatalog catalog) => _catalog = catalog;

    public static SlotOwners Of(SystemCatalog catalog) => Known.GetValue(catalog, static c => new SlotOwners(c));

    /// <summary>Encodes a page of a scan, which the group rejects if its slots are not those of the catalog.</summary>
    public byte[] EncodeScan(uint group, ScanPage page) => QueryBatch.EncodeScan(page, _catalog.HasMoves ? HashOf(group) : null);

    /// <summary>The hash of a group's slots; 0 for an unknown group, so that requests cannot fill the cache.</summary>
    private ulong HashOf(uint group) =>
        group > _catalog.Groups.Length
            ? 0
            : _hashes.GetOrAdd(group, static (id, catalog) => SlotSet.Of(slot => catalog.GroupOf(slot) == id).Hash, _catalog);
}
