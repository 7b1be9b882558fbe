using System.Runtime.CompilerServices;
using System.Text;
using Lattice.Grains.Access;

namespace Lattice.Protocol.Requests;

/// <summary>The keys that a token may read and write, including those of its own leases and receipts. Immutable.</summary>
internal sealed class Permissions
{
    private static readonly ConditionalWeakTable<TokenRecord, Permissions> Known = [];

    private static readonly SystemKind[] OwnKinds = [SystemKind.Lease, SystemKind.Attachment, SystemKind.Receipt];

    // Health checks read it. No lease has this id.
    private static readonly byte[] Probe = SystemKeys.Lease(0);

    private Permissions(TokenRecord token)
    {
        (Owner, IsAdministrator) = (OwnerTag.Of(token.Name), token.Role == LatticeRole.Admin);
        byte[][] written = [.. PrefixesOf(token, LatticeRole.Write)];
        byte[][] own = written.Length == 0 ? [] : [.. OwnKinds.Select(Owner.PrefixOf)];
        Readable = token.Role >= LatticeRole.Read ? KeyRanges.All : RangesOf([.. PrefixesOf(token, LatticeRole.Read), .. own, Probe]);
        Writable = token.Role >= LatticeRole.Write ? KeyRanges.All : RangesOf([.. written, .. own]);
        Counted = [.. written.Where(prefix => !written.Any(other => other != prefix && prefix.AsSpan().StartsWith(other))), .. own];
    }

    public OwnerTag Owner { get; }

    public bool IsAdministrator { get; }

    public KeyRanges Readable { get; }

    public KeyRanges Writable { get; }

    /// <summary>The prefixes whose records count as the token's usage. None is the beginning of another one.</summary>
    public IReadOnlyList<byte[]> Counted { get; }

    public static Permissions Of(TokenRecord token) => Known.GetValue(token, static token => new Permissions(token));

    public static IEnumerable<byte[]> PrefixesOf(TokenRecord token, LatticeRole role) =>
        (token.Grants ?? [])
            .Where(grant => grant.Role >= role)
            .Select(grant => grant.Prefix)
            .Distinct(StringComparer.Ordinal)
            .Select(Encoding.UTF8.GetBytes);

    /// <summary>etcd's journal has all keys of that endpoint, and the hashes of its users' passwords.</summary>
    public bool MayRead(ReadOnlySpan<byte> key) =>
        SystemKeys.IsOfEtcd(key) ? IsAdministrator : Readable.Contains(key) || IsOwnTransaction(key);

    /// <summary>The end of a lease deletes the keys that are attached to it, so an attachment needs the permission for its key.</summary>
    public bool MayWrite(ReadOnlySpan<byte> key) =>
        Writable.Contains(key)
            ? SystemKeys.KindOf(key) != SystemKind.Attachment || Writable.Contains(SystemKeys.AttachedKey(key))
            : IsOwnTransaction(key);

    /// <summary>A transaction over groups locks keys, so it needs a permission to write.</summary>
    public bool MayTakePartIn(UInt128 transaction) => Writable.IsAll || (Counted.Count > 0 && Owner.Owns(transaction));

    private static KeyRanges RangesOf(byte[][] prefixes) => new(prefixes.Select(prefix => KeyRanges.OfPrefix(prefix)));

    private bool IsOwnTransaction(ReadOnlySpan<byte> key) =>
        Counted.Count > 0 && SystemKeys.KindOf(key) == SystemKind.Transaction && Owner.Owns(SystemKeys.TransactionOf(key));
}
