using Lattice.Archive.Timelines;

namespace Lattice.Cli.Archives;

/// <summary>
/// Both sites run the nightly verification, because either may be the primary tonight. A job in Kubernetes reaches no node, so the two
/// archives have to show which one is.
/// </summary>
internal static class StandbyArchives
{
    /// <summary>Whether a site has no archive to verify, because the other site writes the cluster's archive.</summary>
    public static async Task<bool> IsOfStandbyAsync(ArchiveRoot own, ArchiveRoot source, ulong nowMs)
    {
        // The own archive comes first, so that the verification of a primary does not need the other site.
        if (await SourceSurvey.TakeAsync(own) is { Timelines.Count: > 0, Seal: null })
        {
            return false;
        }

        // A promoted site that fails to write its archive has a source that is sealed, or has ended.
        if (await SourceSurvey.TakeAsync(source) is not { Current: { } written, Seal: null })
        {
            return false;
        }

        List<TimelineRange> ranges = await TimelineRange.OfAllAsync([written]);
        return ranges[0].ToMs is { } endMs && ArchiveCurrency.IsRecent(endMs, nowMs);
    }
}
