namespace Lattice.Core.Consensus;

/// <summary>
/// The winner of a forced election leads a term far above all earlier ones. The absent nodes may have held elections of which it knows
/// nothing, and they may be a majority of the former voters. With a later term than the forced leader's, they would depose it when they
/// return, and the group would lose every write since.
/// </summary>
/// <remarks>Only feature levels without histories need this.</remarks>
public static class ForcedTerms
{
    // More terms than a log lags behind through ordinary elections, since a pre-vote precedes each of them.
    private const ulong Gap = 1_000_000;

    /// <summary>Returns the term that the winner of a forced election leads.</summary>
    /// <param name="known">The term in which it got the votes.</param>
    /// <param name="nowUs">
    /// Microseconds since 1970; 0: unknown. The time puts this election after an earlier forced one that only absent nodes know.
    /// </param>
    internal static ulong Next(ulong known, ulong nowUs) => Math.Max(known + (2 * Gap), nowUs);

    /// <summary>Whether a replica has heard of a forced election, and has none of the entries that followed it.</summary>
    /// <param name="term">The replica's term.</param>
    /// <param name="lastTerm">The term of the last entry in its log.</param>
    public static bool IsMissed(ulong term, ulong lastTerm) => term >= lastTerm + Gap;
}
