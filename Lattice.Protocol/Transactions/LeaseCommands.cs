using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Protocol.Transactions;

/// <summary>
/// Leases as transactions. A lease is a record with a time to live. A put with a lease also writes an attachment, which so has the revision
/// of the record. The record belongs to the lease as long as it has that revision.
/// </summary>
internal static class LeaseCommands
{
    /// <summary>Maximum number of records that are deleted as one change.</summary>
    public const int MaxReleased = 1000;

    // Each key is sent twice, and a log entry has 4 MiB.
    private const int MaxReleasedKeyBytes = 3 << 19;

    /// <summary>Rewrites puts with leases. The additional conditions and operations follow those of the command.</summary>
    public static Command Attach(Command command)
    {
        Operation[] leased = [.. command.Operations.Where(operation => operation.Lease != 0)];
        return leased.Length == 0
            ? command
            : new Command(
                [
                    .. command.Conditions,
                    .. leased.DistinctBy(put => put.Lease).Select(put => Condition.Exists(SystemKeys.Lease(put.Lease))),
                ],
                [
                    .. command.Operations.Select(operation =>
                        operation.Lease == 0 ? operation : Operation.Put(operation.Key, operation.Value)
                    ),
                    .. leased.Select(put => Operation.Put(SystemKeys.Attachment(put.Lease, put.Key.Span), default)),
                ]
            );
    }

    /// <summary>Whether some attachments are fewer than <see cref="Release"/> takes.</summary>
    public static bool AreReleasedAtOnce(List<KeyRevision> attachments) =>
        attachments.Count < MaxReleased && attachments.Sum(attachment => attachment.Key.Length) <= MaxReleasedKeyBytes;

    /// <summary>Deletes the first attachments of an ended lease, with the records that still belong to it.</summary>
    public static Command Release(IEnumerable<KeyRevision> attachments)
    {
        var keys = new List<KeyRevision>();
        int bytes = 0;
        foreach (KeyRevision attachment in attachments.Take(MaxReleased).TakeWhile(a => (bytes += a.Key.Length) <= MaxReleasedKeyBytes))
        {
            keys.Add(attachment);
            keys.Add(attachment with { Key = SystemKeys.AttachedKey(attachment.Key.Span).ToArray() });
        }

        return new Command([], []) { Step = TransactionStep.Execute with { Keys = keys } };
    }
}
