using System.Globalization;

namespace Lattice.Grains.Requests;

/// <summary>The rejection for a locked key. A group does not know the shard map, so it names a slot, and the client the group.</summary>
internal static class LockMessage
{
    private const string BeforeSlot = " It is decided by the group of slot ";

    public static string Of(string shownKey, UInt128 transaction) =>
        $"A transaction over several groups has locked the key {shownKey}.{BeforeSlot}{TransactionIds.SlotOf(transaction)}.";

    /// <summary>Returns the sentence about the key, and the slot that decides; null for any other message.</summary>
    public static (string Lock, int Slot)? Parse(string message) =>
        message.LastIndexOf(BeforeSlot, StringComparison.Ordinal) is >= 0 and var at
        && int.TryParse(message.AsSpan(at + BeforeSlot.Length).TrimEnd('.'), NumberStyles.None, CultureInfo.InvariantCulture, out int slot)
            ? (message[..at], slot)
            : null;
}
