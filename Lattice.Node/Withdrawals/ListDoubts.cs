using System.Globalization;

namespace Lattice.Node.Withdrawals;

/// <summary>
/// A restore without the list of erasures leaves a doubt in the node's list. The doubt and its end are entries, so they reach the other
/// nodes and the archive like the withdrawals.
/// </summary>
internal static class ListDoubts
{
    private const string Doubted = "doubted";
    private const string Cleared = "cleared";

    public static WithdrawalList WithDoubt(this WithdrawalList list, int node, DateTimeOffset now) =>
        list.With([new Withdrawal(Doubted, string.Create(CultureInfo.InvariantCulture, $"{node} {now:O}"), now)]);

    /// <summary>Returns the list that ends the doubts of another.</summary>
    public static WithdrawalList EndOf(WithdrawalList list) =>
        WithdrawalList.None.With(FindOpen(list).Select(doubt => doubt with { Kind = Cleared }));

    public static IEnumerable<Withdrawal> FindOpen(WithdrawalList list) =>
        list.Entries.Where(entry => entry.Kind == Doubted && list.Find(Cleared, entry.Hash) is null);
}
