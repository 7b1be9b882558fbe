using Lattice.Grains.Access;
using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Node.Admission;

/// <summary>
/// A page of the attachments of all leases, from which an export learns which records have a lease. Every token may read it, and gets only
/// the attachments of the keys that it may read.
/// </summary>
internal static class AttachmentPage
{
    private static readonly byte[] First = SystemKeys.Start(SystemKind.Attachment);
    private static readonly byte[] End = SystemKeys.After(First);

    /// <summary>Whether a query is such a page.</summary>
    /// <remarks>A page that could begin at any key, or have any length, would let the token search for the keys of others.</remarks>
    public static bool IsPermitted(ReadOnlySpan<byte> batch, TokenRecord token)
    {
        var reader = new WireReader(batch);
        reader.Raw(sizeof(byte) + sizeof(uint));
        if ((QueryKind)reader.U8() != QueryKind.CheckSlots)
        {
            return false;
        }

        ulong slots = reader.U64();
        reader.U8();
        Range fromRange = reader.Bytes16();
        if (reader.Failed || !IsPermittedStart(batch[fromRange], Permissions.Of(token).Readable))
        {
            return false;
        }

        return batch.SequenceEqual(QueryBatch.EncodeScan(new ScanPage(batch[fromRange].ToArray(), End, Limit: 0, KeysOnly: true), slots));
    }

    /// <summary>Removes the keys that a token may not read from the answer.</summary>
    public static ShardReply Filter(ShardReply reply, TokenRecord token)
    {
        if (reply.Status != ShardStatus.Ok)
        {
            return reply;
        }

        ulong applied = QueryBatch.AppliedIndexOf(reply.Payload);
        try
        {
            byte[] page = Encode(applied, QueryBatch.DecodeScan(reply.Payload), Permissions.Of(token).Readable);
            return new ShardReply
            {
                Status = ShardStatus.Ok,
                Payload = page,
                Leader = reply.Leader,
            };
        }
        catch (QueryRefusedException refusal)
        {
            // The message may name a locked key.
            byte[] refused = QueryBatch.EncodeRefusal(applied, refusal.Reason, "The records of leases cannot be listed at present.");
            return new ShardReply
            {
                Status = ShardStatus.Ok,
                Payload = refused,
                Leader = reply.Leader,
            };
        }
    }

    private static bool IsPermittedStart(ReadOnlySpan<byte> from, KeyRanges readable) =>
        from.StartsWith(First) && (from.Length == First.Length || IsStartOfLease(from) || IsOfReadableKey(from, readable));

    private static bool IsStartOfLease(ReadOnlySpan<byte> key) =>
        key.Length == SystemKeys.Attachment(0, default).Length
        && key.SequenceEqual(SystemKeys.Attachment(SystemKeys.LeaseOf(key), default));

    private static bool IsOfReadableKey(ReadOnlySpan<byte> key, KeyRanges readable) =>
        SystemKeys.KindOf(key) == SystemKind.Attachment && readable.Contains(SystemKeys.AttachedKey(key));

    /// <summary>Returns the first permitted start at or after a key; empty if there is none.</summary>
    private static byte[] NextStart(ReadOnlySpan<byte> next, KeyRanges readable)
    {
        if (next.IsEmpty || IsPermittedStart(next, readable))
        {
            return next.ToArray();
        }

        if (SystemKeys.KindOf(next) != SystemKind.Attachment)
        {
            // Only a record that a client wrote before the prefix was reserved has such a key.
            return [];
        }

        ulong lease = SystemKeys.LeaseOf(next);
        foreach ((byte[] from, _) in readable.Ranges)
        {
            if (SystemKeys.AttachedKey(next).SequenceCompareTo(from) < 0)
            {
                return SystemKeys.Attachment(lease, from);
            }
        }

        return lease == ulong.MaxValue ? [] : SystemKeys.Attachment(lease + 1, default);
    }

    private static byte[] Encode(ulong applied, ScanResult page, KeyRanges readable)
    {
        ScannedRecord[] visible = [.. page.Records.Where(found => IsOfReadableKey(found.Key.Span, readable))];
        return QueryBatch.EncodeKeys(applied, visible, NextStart(page.Next.Span, readable));
    }
}
