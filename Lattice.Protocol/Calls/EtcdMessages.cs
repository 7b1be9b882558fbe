namespace Lattice.Protocol.Calls;

internal sealed record EtcdCompaction(long Revision);

/// <param name="Key">First key.</param>
/// <param name="End">End of the range, as in etcd.</param>
/// <param name="Revision">Revision to read; 0: the current one.</param>
internal sealed record EtcdRead(byte[] Key, byte[] End, long Revision);

/// <param name="Key">The key.</param>
/// <param name="Value">Null deletes the key.</param>
/// <param name="Expected">Required revision of the key's last change; 0: the key must not exist; null: any.</param>
internal sealed record EtcdWrite(byte[] Key, byte[]? Value, long? Expected);

/// <param name="Piece">An <c>ImportPiece</c> of the etcd layer.</param>
/// <param name="Who">The caller for the audit trail; null unless it is the last piece.</param>
internal sealed record EtcdImport(byte[] Piece, string? Who);

internal sealed record EtcdRow(byte[] Key, byte[] Value, long CreateRevision, long ModRevision, long Version, long Lease);

internal sealed record EtcdResult(long Revision, EtcdRow[] Rows)
{
    /// <summary>Whether the range has further keys.</summary>
    public bool HasMore { get; init; }

    /// <summary>Whether a write changed the key.</summary>
    public bool HasChanged { get; init; }

    /// <summary>etcd's text of the reason why the request was rejected without effect; null if it was executed.</summary>
    public string? Rejection { get; init; }
}
