using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>
/// The digest of the records that a group has received in a move of slots: the sum of the hashes that they have in the source. The source
/// computes it from the hashes in its rows, and sends it with each page. The target computes it from the records that it writes and
/// replaces, and rejects the page if the digests differ.
/// </summary>
internal static class CopyDigest
{
    public const string Mismatch = "The records that the target received do not have the digest of the source's records.";

    /// <summary>Returns a stored record with its whole value.</summary>
    public delegate StateRecord WholeRecord(ReadOnlySpan<byte> key, StateRecord record);

    /// <summary>The hash of an operation that imports no record.</summary>
    public static UInt128 Of(uint source, OperationKind kind, ReadOnlySpan<byte> key) =>
        RowHash.Of(source, RowKind.Record, key, [(byte)kind]);

    /// <summary>Whether a command leads to the digest in the table that it writes. True if the group receives no slots.</summary>
    /// <param name="table">The table before the command.</param>
    /// <param name="command">The command, with the stored records of its operations.</param>
    /// <param name="batch">The batch of the command.</param>
    /// <param name="whole">Completes large records.</param>
    public static bool Matches(SlotTable? table, ParsedCommand command, ReadOnlySpan<byte> batch, WholeRecord whole)
    {
        if (table?.Move is not { Role: SlotMoveRole.Target } move)
        {
            return true;
        }

        UInt128 digest = move.Digest;
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch[operation.Key];
            if (SystemKeys.IsOfGroup(key) || operation.Kind == OperationKind.Get)
            {
                continue;
            }

            digest +=
                operation.Kind == Operation.Import
                    ? new StateRecord(move.Other, key, operation.Revision, operation.ExpiryMs, batch[operation.Value]).Hash
                    : Of(move.Other, operation.Kind, key);
            if (operation.Stored.Exists)
            {
                digest -= RowHash.Of(move.Other, RowKind.Record, key, whole(key, operation.Stored).Row.Span[StateRecord.HashSize..]);
            }
        }

        return digest == (SlotTable.WrittenBy(command, batch)?.Move ?? move).Digest;
    }
}
