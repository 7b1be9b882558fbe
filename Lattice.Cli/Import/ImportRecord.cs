using Lattice.Client.Core.Applications;
using Lattice.Protocol.Requests;

namespace Lattice.Cli.Import;

/// <summary>A record of an imported file.</summary>
/// <param name="Line">First line of the record, from 1.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="TimeToLive">Time until it expires; zero or negative if it has expired, null if it never expires.</param>
internal sealed record ImportRecord(long Line, byte[] Key, byte[] Value, TimeSpan? TimeToLive)
{
    /// <summary>Whether it was attached to a lease. It is not written, because it would outlive that.</summary>
    public bool IsLeased { get; init; }

    /// <summary>Null unless <c>export-abandoned</c> has printed it.</summary>
    public AbandonedWrite? Abandoned { get; init; }

    public bool IsExpired => TimeToLive is { TotalMilliseconds: < 1 };

    /// <summary>Exports of version 0.3.0 have the journal of the etcd endpoint. Writing it would take etcd's keys back in time.</summary>
    public bool IsReserved => SystemKeys.IsOfEtcd(Key);

    public RecordRole Role => ApplicationRecords.RoleOf(Key, Value);
}
