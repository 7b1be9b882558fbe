using Lattice.Archive.Timelines;

namespace Lattice.Node.Withdrawals;

/// <summary>The withdrawals of a cluster in an archive.</summary>
/// <param name="Numbers">The objects that were found, including unreadable ones.</param>
/// <param name="List">The union of the readable ones; null if there is none.</param>
public sealed record ArchivedWithdrawals(IReadOnlyList<long> Numbers, WithdrawalList? List)
{
    /// <summary>Why the list was not read; null if it was, or if there is none.</summary>
    public string? Problem =>
        List is null && Numbers is [_, ..] ? "The archive's list of erasures cannot be read. The key file may lack its key." : null;

    /// <exception cref="IOException">The target has failed.</exception>
    public static async Task<ArchivedWithdrawals> ReadAsync(ArchiveRoot root, ulong cluster)
    {
        (long[] numbers, List<WithdrawalList> lists) = await root.WithdrawalsOf(cluster)
            .ReadAsync(json => WithdrawalList.Decode(json.Span));
        return new ArchivedWithdrawals(numbers, lists.Count == 0 ? null : lists.Aggregate((one, other) => one.Union(other)));
    }
}
