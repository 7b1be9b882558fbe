using System.Globalization;
using System.IO.Hashing;
using System.Text;

namespace Lattice.Protocol.Requests;

/// <summary>
/// The upper 24 bits of the ids of leases and transactions. They are a hash of the token's name, so a node knows the owner without
/// reading a record.
/// </summary>
/// <param name="Value">The bits; 0 for a client without a token.</param>
internal readonly record struct OwnerTag(uint Value)
{
    private const int RandomBits = 40;

    public static OwnerTag Of(string token) => new(Math.Max(1, (uint)(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(token)) >> RandomBits)));

    public static OwnerTag Of(UInt128 transaction) => new((uint)(transaction >> (64 + RandomBits)));

    /// <summary>Turns a random number into an id of this owner.</summary>
    public ulong Mark(ulong random) => Value == 0 ? random : ((ulong)Value << RandomBits) | (random & ((1UL << RandomBits) - 1));

    public bool Owns(UInt128 transaction) => this == Of(transaction);

    /// <summary>The beginning of the keys of the owner's leases, attachments or receipts.</summary>
    public byte[] PrefixOf(SystemKind kind) =>
        [.. SystemKeys.Start(kind), .. Encoding.ASCII.GetBytes("{" + Value.ToString("x6", CultureInfo.InvariantCulture))];
}
