using Lattice.Archive.Timelines;

namespace Lattice.Node.Withdrawals;

/// <summary>The withdrawals of a cluster in an archive.</summary>
/// <param name="Cluster">The id of that cluster.</param>
/// <param name="Numbers">The objects that were found, including unreadable ones.</param>
/// <param name="List">The union of the readable ones; null if there is none.</param>
public sealed record ArchivedWithdrawals(ulong Cluster, IReadOnlyList<long> Numbers, WithdrawalList? List)
{
    /// <summary>Whether an object was written by a node without a doubt.</summary>
    public bool IsComplete { get; private init; }

    /// <summary>Why erasures of the cluster may be missing; null if the list has all.</summary>
    public string? Problem =>
        this switch
        {
            { Numbers: [] } => "The archive lacks its list of erasures, in the folder 'withdrawals'. Version 0.6.0 has written none.",
            { List: null } => "The archive's list of erasures cannot be read. The key file may lack its key.",
            { IsComplete: false } => "The archive's cluster was restored without its list of erasures.",
            _ => null,
        };

    /// <exception cref="IOException">The target has failed.</exception>
    public static async Task<ArchivedWithdrawals> ReadAsync(ArchiveRoot root, ulong cluster)
    {
        (long[] numbers, List<WithdrawalList> lists) = await root.WithdrawalsOf(cluster)
            .ReadAsync(json => WithdrawalList.Decode(json.Span));
        return new ArchivedWithdrawals(cluster, numbers, lists.Count == 0 ? null : lists.Aggregate((one, other) => one.Union(other)))
        {
            IsComplete = lists.Exists(list => !list.HasDoubt),
        };
    }
}
