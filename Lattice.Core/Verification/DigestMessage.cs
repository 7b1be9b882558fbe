using System.Buffers.Binary;
using Lattice.Core.Consensus;

namespace Lattice.Core.Verification;

/// <summary>Messages of kind <see cref="MessageKind.Digest"/>: the digest after an entry, and requests for it.</summary>
internal static class DigestMessage
{
    /// <summary>Value of <see cref="Message.Context"/> of a request.</summary>
    public const ulong ReplyRequested = 1;

    /// <summary>Value of <see cref="Message.Context"/> when the sender has not applied the entry yet.</summary>
    public const ulong NotAppliedYet = 2;

    public static bool IsRequest(Message message) => message.Context == ReplyRequested;

    /// <summary>Whether the sender has an open difference, and waits for the answer.</summary>
    public static bool IsDispute(Message message) => message is { Kind: MessageKind.Digest, Context: ReplyRequested, Reject: true };

    /// <summary>Creates the answer of a node that has deleted its replica, and with it the digests.</summary>
    public static Message WithoutReplica(Message request) =>
        new()
        {
            Kind = MessageKind.Digest,
            From = request.To,
            To = request.From,
            Index = request.Index,
        };

    /// <summary>Reads a message that has a digest.</summary>
    public static ReceivedDigest Read(Message message) =>
        new(
            message.From,
            message.FromIncarnation,
            new LogPosition(message.Index, message.LogTerm),
            BinaryPrimitives.ReadUInt128LittleEndian(message.Data.Span)
        );

    /// <summary>Creates the message with the digest after an entry. Its data is empty if the digest is unknown.</summary>
    public static Message Compose(DigestRing digests, int to, ulong index)
    {
        byte[] data = [];
        if (digests.TryGet(index, out LogPosition entry, out UInt128 digest))
        {
            data = new byte[16];
            BinaryPrimitives.WriteUInt128LittleEndian(data, digest);
        }

        return new Message
        {
            Kind = MessageKind.Digest,
            To = to,
            Index = index,
            LogTerm = entry.Term,
            Data = data,
        };
    }
}
