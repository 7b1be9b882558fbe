namespace Lattice.Cli.Import;

/// <summary>The origin of a record that <c>export-abandoned</c> has printed.</summary>
/// <param name="Cluster">Id of the cluster that has continued without the write.</param>
/// <param name="Revision">Revision of the write.</param>
/// <param name="IsNew">Whether the key is known to have had no record when the cluster left the node's history.</param>
internal sealed record AbandonedWrite(ulong Cluster, ulong Revision, bool IsNew);
