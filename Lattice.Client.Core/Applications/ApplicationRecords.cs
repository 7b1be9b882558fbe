namespace Lattice.Client.Core.Applications;

/// <summary>The role of a record in a restore or an import.</summary>
internal enum RecordRole
{
    Other,

    /// <summary>A grain state or an entry of an index. Writing one without the other makes the index wrong.</summary>
    Indexed,

    /// <summary>Such as membership, layout or the status of an index. It describes the present silos, so it is never put back.</summary>
    Live,

    /// <summary>The versions of an application's classes. They are added to those of the cluster, which may know later ones.</summary>
    Classes,

    /// <summary>A counter of a stream queue, see <see cref="QueuePositions"/>.</summary>
    QueuePosition,
}

internal static class ApplicationRecords
{
    public const string LiveNotice =
        "Records of Orleans' membership, grain directory, layout and index status were skipped, because they describe former silos";

    public static RecordRole RoleOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        ProviderRecords.KindOf(key, value) switch
        {
            RecordKind.Membership or RecordKind.Directory or RecordKind.IndexStatus => RecordRole.Live,
            RecordKind.Layout or RecordKind.Silo or RecordKind.QueueGate or RecordKind.Erasure => RecordRole.Live,
            RecordKind.Classes => RecordRole.Classes,
            RecordKind.State or RecordKind.Subscriptions or RecordKind.IndexEntry => RecordRole.Indexed,
            RecordKind.QueuePosition => RecordRole.QueuePosition,
            _ => RecordRole.Other,
        };
}
