using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Lattice.Grains.Requests;

namespace Lattice.Protocol.Requests;

/// <summary>Kind of a system record: the byte after <see cref="SystemKeys.Prefix"/>.</summary>
internal enum SystemKind : byte
{
    /// <summary>Not a system record.</summary>
    None = 0,
    Attachment = (byte)'a',
    Barrier = (byte)'b',
    Changes = (byte)'c',
    Intent = (byte)'i',
    Lease = (byte)'l',
    Pause = (byte)'p',
    Receipt = (byte)'r',
    Transaction = (byte)'t',
    Topics = (byte)'w',
    Trimmed = (byte)'x',
}

/// <summary>
/// Keys of the records behind leases, transactions, watches and idempotency keys (<c>docs/internals/state-format.md</c>). As records, they
/// are verified, included in snapshots and moved with their slots. Scans skip them.
/// </summary>
internal static class SystemKeys
{
    private static readonly SearchValues<byte> HexDigits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>Maximum length of a key that becomes part of a system key.</summary>
    public const int LongestKey = 65_000;

    private const int HeaderLength = 11;
    private const int LeaseKeyLength = HeaderLength + 18;
    private const int ReceiptKeyLength = HeaderLength + 40;
    private const int TaggedLength = HeaderLength + 5;

    private static readonly Lazy<int[]> Tags = new(FindTags);

    /// <summary>Two bytes that are invalid in UTF-8, then <c>lattice/</c>.</summary>
    public static ReadOnlySpan<byte> Prefix => [0xFF, 0xFF, 0x6C, 0x61, 0x74, 0x74, 0x69, 0x63, 0x65, 0x2F];

    /// <summary>The first key after all system keys.</summary>
    public static byte[] End { get; } = After(Prefix);

    /// <summary>While this record exists, the records of transactions cannot change.</summary>
    public static byte[] Barrier { get; } = Start(SystemKind.Barrier);

    /// <summary>While this record has the id of the node's history, the group answers no client.</summary>
    public static byte[] Pause { get; } = Start(SystemKind.Pause);

    public static byte[] Topics { get; } = Start(SystemKind.Topics);

    public static byte[] Trimmed { get; } = Start(SystemKind.Trimmed);

    public static bool IsSystem(ReadOnlySpan<byte> key) => key is [0xFF, ..] && key.StartsWith(Prefix);

    /// <summary>Beginning of the keys of etcd's journal (<c>docs/internals/etcd.md</c>).</summary>
    public static ReadOnlySpan<byte> EtcdPrefix => "{etcd}/"u8;

    /// <summary>Whether a key is one of etcd's journal. Other keys with its prefix belong to applications.</summary>
    public static bool IsOfEtcd(ReadOnlySpan<byte> key)
    {
        if (key is not [(byte)'{', ..] || !key.StartsWith(EtcdPrefix))
        {
            return false;
        }

        ReadOnlySpan<byte> name = key[EtcdPrefix.Length..];
        return name.SequenceEqual("head"u8)
            || (
                name.Length > 16
                && (name[..^16].SequenceEqual("log/"u8) || name[..^16].SequenceEqual("image/"u8))
                && !name[^16..].ContainsAnyExcept(HexDigits)
            );
    }

    /// <summary>Whether only Lattice itself may write a key.</summary>
    public static bool IsReserved(ReadOnlySpan<byte> key) => IsSystem(key) || IsOfEtcd(key);

    /// <summary>The kind of a well-formed system key.</summary>
    public static SystemKind KindOf(ReadOnlySpan<byte> key)
    {
        if (!IsSystem(key) || key.Length < HeaderLength)
        {
            return SystemKind.None;
        }

        var kind = (SystemKind)key[HeaderLength - 1];
        bool isWellFormed = kind switch
        {
            SystemKind.Lease => key.Length == LeaseKeyLength && key.SequenceEqual(Lease(LeaseOf(key))),
            SystemKind.Attachment => key.Length > LeaseKeyLength && key.StartsWith(Attachment(LeaseOf(key), default)),
            SystemKind.Transaction => key.Length == TaggedLength + 16 && key.SequenceEqual(Transaction(TransactionOf(key))),
            SystemKind.Receipt => key.Length == ReceiptKeyLength && key[HeaderLength] == '{' && key[^1] == '}',
            SystemKind.Intent => key.Length > TaggedLength,
            SystemKind.Changes => key.Length == HeaderLength + sizeof(ulong),
            SystemKind.Barrier or SystemKind.Pause or SystemKind.Topics or SystemKind.Trimmed => key.Length == HeaderLength,
            _ => false,
        };
        return isWellFormed ? kind : SystemKind.None;
    }

    /// <summary>Whether a record belongs to its group instead of a slot, so that it never moves. The slot table is one.</summary>
    public static bool IsOfGroup(ReadOnlySpan<byte> key) =>
        key.IsEmpty
        || KindOf(key) is SystemKind.Barrier or SystemKind.Pause or SystemKind.Changes or SystemKind.Topics or SystemKind.Trimmed;

    public static byte[] Start(SystemKind kind) => [.. Prefix, (byte)kind];

    /// <summary>The first key after all keys with a prefix, whose last byte is below 255.</summary>
    public static byte[] After(ReadOnlySpan<byte> prefix) => [.. prefix[..^1], checked((byte)(prefix[^1] + 1))];

    public static byte[] Lease(ulong lease) => [.. Prefix, (byte)SystemKind.Lease, .. TagOfLease(lease)];

    /// <summary>Key of the record that attaches a key to a lease. It is in the slot of the lease.</summary>
    public static byte[] Attachment(ulong lease, ReadOnlySpan<byte> key) =>
        [.. Prefix, (byte)SystemKind.Attachment, .. TagOfLease(lease), .. key];

    /// <summary>The lease in the key of a lease or an attachment.</summary>
    public static ulong LeaseOf(ReadOnlySpan<byte> key) =>
        ulong.TryParse(key.Slice(HeaderLength + 1, 16), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
            ? id
            : 0;

    public static ReadOnlySpan<byte> AttachedKey(ReadOnlySpan<byte> attachment) => attachment[LeaseKeyLength..];

    /// <summary>Key of the record that locks a key for a transaction. It is in the slot of that key.</summary>
    public static byte[] Intent(ReadOnlySpan<byte> key) => InSlot(SystemKind.Intent, SlotHash.SlotOf(key), key);

    public static bool CanBeLocked(ReadOnlySpan<byte> key) => key.Length <= LeaseKeyLength + LongestKey;

    public static ReadOnlySpan<byte> LockedKey(ReadOnlySpan<byte> intent) => intent[TaggedLength..];

    /// <summary>Key of a transaction's record. The lowest bits of the id are its slot.</summary>
    public static byte[] Transaction(UInt128 id)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, id);
        return InSlot(SystemKind.Transaction, TransactionIds.SlotOf(id), bytes);
    }

    public static UInt128 TransactionOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadUInt128BigEndian(key[TaggedLength..]);

    /// <summary>Key of the record that proves that a request with an idempotency key was executed.</summary>
    /// <param name="owner">The token of the request.</param>
    /// <param name="hash">Of the token's name and the idempotency key.</param>
    public static byte[] Receipt(OwnerTag owner, UInt128 hash) =>
        [.. owner.PrefixOf(SystemKind.Receipt), .. Encoding.ASCII.GetBytes(hash.ToString("x32", CultureInfo.InvariantCulture) + "}")];

    /// <summary>Key of the change record with a revision.</summary>
    public static byte[] Changes(ulong revision)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(bytes, revision);
        return [.. Prefix, (byte)SystemKind.Changes, .. bytes];
    }

    private static byte[] TagOfLease(ulong lease) =>
        Encoding.ASCII.GetBytes("{" + lease.ToString("x16", CultureInfo.InvariantCulture) + "}");

    private static byte[] InSlot(SystemKind kind, int slot, ReadOnlySpan<byte> rest)
    {
        int tag = Tags.Value[slot];
        return [.. Prefix, (byte)kind, (byte)'{', (byte)tag, (byte)(tag >> 8), (byte)(tag >> 16), (byte)'}', .. rest];
    }

    /// <summary>For each slot, the lowest positive number whose three bytes are a tag of that slot.</summary>
    private static int[] FindTags()
    {
        int[] tags = new int[SlotHash.Slots];
        for (int tag = 1, missing = tags.Length; missing > 0; tag++)
        {
            ReadOnlySpan<byte> bytes = [(byte)tag, (byte)(tag >> 8), (byte)(tag >> 16)];
            if (!bytes.Contains((byte)'}') && SlotHash.SlotOf(bytes) is var slot && tags[slot] == 0)
            {
                tags[slot] = tag;
                missing--;
            }
        }

        return tags;
    }
}
