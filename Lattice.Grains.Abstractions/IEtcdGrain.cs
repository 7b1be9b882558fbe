using Lattice.Grains.Access;

namespace Lattice.Grains;

/// <summary>The etcd key space for Lattice's own client; key 0. The gateway of the caller handles the call.</summary>
[Alias("lattice.etcd")]
internal interface IEtcdGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the first page of a range.</summary>
    [Alias("read")]
    [RequiresRole(LatticeRole.Read)]
    ValueTask<EtcdResult> Read(EtcdRead read);

    [Alias("write")]
    [RequiresRole(LatticeRole.Write)]
    ValueTask<EtcdResult> Write(EtcdWrite write);

    [Alias("compact")]
    [RequiresRole(LatticeRole.Write)]
    ValueTask<EtcdResult> Compact(long revision);
}

internal sealed record EtcdCompaction(long Revision);

/// <param name="Key">First key.</param>
/// <param name="End">End of the range, as in etcd.</param>
/// <param name="Revision">Revision to read; 0: the current one.</param>
[GenerateSerializer, Immutable, Alias("lattice.etcd-read")]
internal sealed record EtcdRead([property: Id(0)] byte[] Key, [property: Id(1)] byte[] End, [property: Id(2)] long Revision);

/// <param name="Key">The key.</param>
/// <param name="Value">Null deletes the key.</param>
/// <param name="Expected">Required revision of the key's last change; 0: the key must not exist; null: any.</param>
[GenerateSerializer, Immutable, Alias("lattice.etcd-write")]
internal sealed record EtcdWrite([property: Id(0)] byte[] Key, [property: Id(1)] byte[]? Value, [property: Id(2)] long? Expected);

[GenerateSerializer, Immutable, Alias("lattice.etcd-row")]
internal sealed record EtcdRow(
    [property: Id(0)] byte[] Key,
    [property: Id(1)] byte[] Value,
    [property: Id(2)] long CreateRevision,
    [property: Id(3)] long ModRevision,
    [property: Id(4)] long Version,
    [property: Id(5)] long Lease
);

[GenerateSerializer, Immutable, Alias("lattice.etcd-result")]
internal sealed record EtcdResult([property: Id(0)] long Revision, [property: Id(1)] EtcdRow[] Rows)
{
    /// <summary>Whether the range has further keys.</summary>
    [Id(2)]
    public bool HasMore { get; init; }

    /// <summary>Whether a write changed the key.</summary>
    [Id(3)]
    public bool HasChanged { get; init; }

    /// <summary>etcd's text of the reason why the request was rejected without effect; null if it was executed.</summary>
    [Id(4)]
    public string? Rejection { get; init; }
}
