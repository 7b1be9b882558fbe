using System.Globalization;

namespace Lattice.Node.Withdrawals;

/// <summary>
/// Whether a list has all erasures of a cluster. A restore without the list leaves a doubt in it, and any list that is complete ends
/// that doubt. Both are entries, so they travel like the withdrawals.
/// </summary>
internal static class ListCoverage
{
    private const string CompleteKind = "complete";
    private const string DoubtedKind = "doubted";

    // A full list forgets its oldest entries.
    private static readonly DateTimeOffset NeverForgotten = DateTimeOffset.MaxValue;

    public static string IdOf(ulong cluster) => cluster.ToString("x16", CultureInfo.InvariantCulture);

    public static Withdrawal Complete(string cluster) => new(CompleteKind, cluster, NeverForgotten);

    public static Withdrawal Doubted(string cluster) => new(DoubtedKind, cluster, NeverForgotten);

    public static bool IsCompleteFor(this WithdrawalList list, string cluster) => list.Find(CompleteKind, cluster) is not null;

    /// <summary>Returns the ids of the clusters whose erasures the list may lack.</summary>
    public static string[] FindDoubts(WithdrawalList list) =>
        [.. list.Entries.Where(entry => entry.Kind == DoubtedKind && !list.IsCompleteFor(entry.Hash)).Select(entry => entry.Hash)];

    /// <summary>The list of former data was complete when that data was last used. That may be long ago.</summary>
    public static WithdrawalList WithoutCoverage(this WithdrawalList list) =>
        list.Where(entry => entry.Kind is not (CompleteKind or DoubtedKind));
}
