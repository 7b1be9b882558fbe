using Lattice.Etcd.Mvcc;
using Lattice.Protocol.Requests;

namespace Lattice.Etcd.Sequencing;

/// <summary>
/// Decides which leases a client may use: its own, and all if it may access all keys. A lease without an owner follows etcd's rule, which
/// asks for the permission for its keys.
/// </summary>
/// <param name="caller">Null: the node itself, or a client without authentication.</param>
/// <param name="writes">Whether the request changes the lease or its keys.</param>
internal sealed class LeaseAccess(Store store, LeaseCaller? caller, bool writes)
{
    private readonly KeyRanges _keys = caller is null
        ? KeyRanges.All
        : new KeyRanges((writes ? caller.Writable : caller.Readable).Select(span => (span.From.ToByteArray(), span.To.ToByteArray())));

    /// <summary>Returns what the sequencer has to know about the client of a proposal; null if nothing.</summary>
    public static LeaseCaller? CallerOf(Proposal proposal, Principal principal) =>
        principal.Name.Length == 0 || proposal.Operation?.Contains(static op => op.RequestPut is { Lease: not 0 }) == false
            ? null
            : new LeaseCaller
            {
                Name = principal.Name,
                Readable = { principal.Readable.Ranges.Select(SpanOf) },
                Writable = { principal.Writable.Ranges.Select(SpanOf) },
            };

    /// <summary>True if the lease does not exist.</summary>
    /// <param name="touchesKeys">Whether the request deletes or reveals the lease's keys.</param>
    public bool Permits(long id, bool touchesKeys = false) =>
        _keys.IsAll
        || !store.Leases.TryGetValue(id, out Lease? lease)
        || (lease.Owner == caller!.Name && !touchesKeys)
        || ((lease.Owner == caller.Name || lease.Owner.Length == 0) && store.Index.KeysOf(id).All(key => _keys.Contains(key.Span)));

    private static KeySpan SpanOf((byte[] From, byte[] To) range) =>
        new() { From = UnsafeByteOperations.UnsafeWrap(range.From), To = UnsafeByteOperations.UnsafeWrap(range.To) };
}
