using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>
/// The id of a transaction over groups has, from its lowest bit on: the slot of its record (14 bits), its number among the transactions
/// of its ticket (32 bits), random bits, and the <see cref="OwnerTag"/>. The ticket has the same id with the number 0.
/// </summary>
internal static class TransactionIds
{
    private const ulong NumberBits = (ulong)uint.MaxValue * SlotHash.Slots;

    public static UInt128 Create(ulong markedRandom, ulong random, int slot) =>
        new(markedRandom, unchecked((random * SlotHash.Slots) + (ulong)slot));

    public static int SlotOf(UInt128 id) => (int)(id % SlotHash.Slots);

    public static UInt128 TicketOf(UInt128 id) => id & ~(UInt128)NumberBits;

    public static UInt128 Numbered(UInt128 ticket, uint number) => ticket | ((ulong)number * SlotHash.Slots);
}
