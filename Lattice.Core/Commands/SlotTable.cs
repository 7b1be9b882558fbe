using Lattice.Grains.Requests;
using Lattice.Protocol;
using Lattice.Protocol.Requests;

namespace Lattice.Core.Commands;

/// <summary>Role of a group in a move of slots. The numbers are part of the format of <see cref="SlotTable"/>.</summary>
internal enum SlotMoveRole : byte
{
    /// <summary>No role: the group takes part in no move.</summary>
    None = 0,

    /// <summary>The group has given up the slots, and the target does not confirm yet that it owns them.</summary>
    Source = 1,

    /// <summary>The group receives the records of the slots, and does not own them yet.</summary>
    Target = 2,
}

/// <summary>A move of slots between two groups, as one of them records it.</summary>
/// <param name="Role">Role of the group that records it.</param>
/// <param name="Other">The other group.</param>
/// <param name="Slots">The slots that move.</param>
/// <param name="Digest">In the target, the <see cref="CopyDigest"/> of the records that it has received.</param>
internal sealed record SlotMove(SlotMoveRole Role, uint Other, SlotSet Slots, UInt128 Digest = default);

/// <summary>
/// The slots that a group owns, and the move that it takes part in. It is stored as the record with the empty key, which clients
/// cannot use, so it is replicated, digested and verified like every other record. A group without one owns its slots of the
/// bootstrap. Every change increments <see cref="Version"/>, so that a change can require the table that it replaces.
/// </summary>
internal sealed record SlotTable
{
    private const byte FormatVersion = 1;

    /// <summary>Number of changes.</summary>
    public ulong Version { get; init; }

    public SlotSet Owned { get; init; } = SlotSet.None;

    /// <summary>The current move; null if there is none.</summary>
    public SlotMove? Move { get; init; }

    /// <summary>Whether there may be records of slots that the group neither owns nor receives. Its leader deletes them.</summary>
    public bool HasLeftovers { get; init; }

    /// <summary>
    /// The group's clock is advanced to at least this: the clock of the group from which slots came, so that their expired records stay
    /// invisible.
    /// </summary>
    public ulong ClockMs { get; init; }

    /// <summary>
    /// The group's revision is advanced to at least this: the revision of the group from which slots came, so that no record gets a
    /// revision that it had before.
    /// </summary>
    public ulong Revision { get; init; }

    /// <summary>Revision of the target when it took the last slots over from this group. Watches continue there after it.</summary>
    public ulong TargetRevision { get; init; }

    /// <summary>Whether there can be records of slots that the group does not own.</summary>
    public bool HasForeignRecords => HasLeftovers || Move is not null;

    /// <summary>The slots whose current records the group has: its own, and those whose target does not own them yet.</summary>
    public SlotSet Held => Move is { Role: SlotMoveRole.Source } ? Owned.Union(Move.Slots) : Owned;

    public byte[] Encode()
    {
        var writer = new WireWriter(64);
        writer.U8(FormatVersion);
        writer.U64(Version);
        writer.U64(ClockMs);
        writer.U64(Revision);
        writer.U64(TargetRevision);
        writer.U8(HasLeftovers ? (byte)1 : (byte)0);
        Owned.WriteTo(writer);
        writer.U8((byte)(Move?.Role ?? SlotMoveRole.None));
        if (Move is not null)
        {
            writer.U32(Move.Other);
            Move.Slots.WriteTo(writer);
            writer.Id(Move.Digest);
        }

        return writer.ToArray();
    }

    /// <summary>The table that a command of a node writes; null if it writes none.</summary>
    public static SlotTable? WrittenBy(ParsedCommand command, ReadOnlySpan<byte> batch)
    {
        foreach (ref readonly ParsedOperation operation in command.Operations)
        {
            if (operation.Kind == OperationKind.Put && batch[operation.Key].IsEmpty)
            {
                return TryDecode(batch[operation.Value]);
            }
        }

        return null;
    }

    /// <summary>Decodes a table; returns null if the bytes are not one, or have a newer format.</summary>
    public static SlotTable? TryDecode(ReadOnlySpan<byte> bytes)
    {
        var reader = new WireReader(bytes);
        if (reader.U8() != FormatVersion)
        {
            return null;
        }

        var table = new SlotTable
        {
            Version = reader.U64(),
            ClockMs = reader.U64(),
            Revision = reader.U64(),
            TargetRevision = reader.U64(),
            HasLeftovers = reader.U8() != 0,
        };
        if (!SlotSet.TryRead(ref reader, out SlotSet owned))
        {
            return null;
        }

        var role = (SlotMoveRole)reader.U8();
        SlotMove? move = null;
        if (role != SlotMoveRole.None)
        {
            uint other = reader.U32();
            if (role > SlotMoveRole.Target || !SlotSet.TryRead(ref reader, out SlotSet moving))
            {
                return null;
            }

            move = new SlotMove(role, other, moving, reader.Id());
        }

        return reader.AtEnd ? table with { Owned = owned, Move = move } : null;
    }
}
