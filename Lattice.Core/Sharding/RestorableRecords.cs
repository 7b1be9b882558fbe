using Lattice.Core.Snapshots;
using Lattice.Core.Storage;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Sharding;

/// <summary>Reads the records of applications from a backup or an archive.</summary>
internal static class RestorableRecords
{
    /// <summary>
    /// Returns the records of applications with a prefix, as a cluster would have them after it has finished the committed transactions.
    /// Each has its lease.
    /// </summary>
    /// <remarks>The stored records come from the group that holds their slot.</remarks>
    public static IEnumerable<SnapshotRecord> Read(Func<byte[], IEnumerable<SnapshotRecord>> stored, byte[] prefix)
    {
        var intents = new CommittedIntents([.. OfKind(SystemKind.Transaction), .. OfKind(SystemKind.Intent)]);
        ILookup<byte[], SnapshotRecord> attachments = intents
            .ApplyTo(OfKind(SystemKind.Attachment), SystemKeys.Start(SystemKind.Attachment))
            .ToLookup(found => SystemKeys.AttachedKey(found.Key.Span).ToArray(), ByteKeyComparer.Instance);
        foreach (SnapshotRecord found in intents.ApplyTo(stored(prefix), prefix))
        {
            if (!found.Key.IsEmpty && !SystemKeys.IsReserved(found.Key.Span))
            {
                yield return found with
                {
                    Lease = LeaseOf(found),
                };
            }
        }

        ulong LeaseOf(SnapshotRecord found) =>
            attachments[found.Key.ToArray()]
                .Where(attachment => attachment.Record.Revision == found.Record.Revision)
                .Select(attachment => SystemKeys.LeaseOf(attachment.Key.Span))
                .FirstOrDefault();

        IEnumerable<SnapshotRecord> OfKind(SystemKind kind) =>
            stored(SystemKeys.Start(kind)).Where(found => SystemKeys.KindOf(found.Key.Span) == kind);
    }
}
