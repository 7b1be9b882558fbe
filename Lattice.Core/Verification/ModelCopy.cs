using Lattice.Core.Commands;
using Lattice.Core.Storage;
using Lattice.Grains.Requests;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Verification;

/// <summary>The reference model's implementation of <see cref="CopyDigest"/>.</summary>
internal static class ModelCopy
{
    /// <summary>Whether a command changes the received records as it changes the digest in the slot table.</summary>
    public static bool Matches(SlotMove move, ParsedCommand command, ReadOnlyMemory<byte> batch, ModelRecords records)
    {
        UInt128 missing = SlotTable.WrittenBy(command, batch.Span)?.Move is { } next ? next.Digest - move.Digest : 0;
        foreach (ParsedOperation operation in command.Operations)
        {
            ReadOnlySpan<byte> key = batch.Span[operation.Key];
            if (SystemKeys.IsOfGroup(key) || operation.Kind == OperationKind.Get)
            {
                continue;
            }

            byte[] written =
                operation.Kind == Operation.Import
                    ? Content(operation.Revision, operation.ExpiryMs, batch[operation.Value])
                    : [(byte)operation.Kind];
            missing -= RowHash.Of(move.Other, RowKind.Record, key, written);
            if (records.Whole(key, records.Find(key)) is { } replaced)
            {
                missing += RowHash.Of(move.Other, RowKind.Record, key, Content(replaced.Revision, replaced.ExpiryMs, replaced.Value));
            }
        }

        return missing == 0;
    }

    private static byte[] Content(ulong revision, ulong expiryMs, ReadOnlyMemory<byte> value) =>
        [.. BitConverter.GetBytes(revision), .. BitConverter.GetBytes(expiryMs), .. value.Span];
}
