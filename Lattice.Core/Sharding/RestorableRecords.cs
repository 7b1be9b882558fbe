using Lattice.Core.Snapshots;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;

namespace Lattice.Core.Sharding;

/// <summary>Decides which records of a backup or an archive are written into a running cluster.</summary>
internal static class RestorableRecords
{
    /// <summary>
    /// Returns the records of applications with a prefix, as a cluster would have them after it has finished the committed transactions.
    /// Those with a lease are left out, because they would outlive it.
    /// </summary>
    /// <remarks>The stored records come from the group that holds their slot.</remarks>
    public static IEnumerable<SnapshotRecord> Read(Func<byte[], IEnumerable<SnapshotRecord>> stored, byte[] prefix)
    {
        var intents = new CommittedIntents([.. OfKind(SystemKind.Transaction), .. OfKind(SystemKind.Intent)]);
        ILookup<byte[], ulong> attached = intents
            .ApplyTo(OfKind(SystemKind.Attachment), SystemKeys.Start(SystemKind.Attachment))
            .ToLookup(found => SystemKeys.AttachedKey(found.Key.Span).ToArray(), found => found.Record.Revision, ByteKeyComparer.Instance);
        foreach (SnapshotRecord found in intents.ApplyTo(stored(prefix), prefix))
        {
            if (
                !found.Key.IsEmpty
                && !SystemKeys.IsReserved(found.Key.Span)
                && !attached[found.Key.ToArray()].Contains(found.Record.Revision)
            )
            {
                yield return found;
            }
        }

        IEnumerable<SnapshotRecord> OfKind(SystemKind kind) =>
            stored(SystemKeys.Start(kind)).Where(found => SystemKeys.KindOf(found.Key.Span) == kind);
    }
}
