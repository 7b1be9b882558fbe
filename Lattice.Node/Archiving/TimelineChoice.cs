using Lattice.Archive.Format;
using Lattice.Archive.Timelines;

namespace Lattice.Node.Archiving;

/// <summary>The timeline that an archiver continues, or why it has to begin one.</summary>
/// <param name="Own">The last timeline of this cluster's present history; null if there is none.</param>
/// <param name="Last">The last segment of that timeline.</param>
/// <param name="Cause">Why a timeline has to begin; null if <paramref name="Own"/> can continue.</param>
/// <param name="NextNumber">Number of the new timeline. If it is taken, this choice is outdated.</param>
internal sealed record TimelineChoice(Timeline? Own, Segment? Last, TimelineCause? Cause, int NextNumber)
{
    // More than the clocks of two archivers differ.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    public static bool IsClockSetBack(Segment last, ulong nowMs) => nowMs < Moment.Before(last.CompleteMs, ClockTolerance);

    /// <param name="gapIn">A timeline that no replica can continue; 0: none.</param>
    /// <exception cref="ArchiveException">The target belongs to another cluster.</exception>
    public static async Task<TimelineChoice> FindAsync(ArchiveRoot root, ArchivedCluster cluster, int gapIn)
    {
        int next = await root.NextNumberAsync();
        List<Timeline> timelines = await root.ListAsync(damaged: static _ => { });
        if (timelines.Find(timeline => timeline.Header.ClusterId != cluster.Catalog.ClusterId) is { Header: var foreign })
        {
            throw new ArchiveException(
                $"It has the archive of another cluster, '{foreign.ClusterName}' ({foreign.ClusterId:x16}). Give each cluster a target "
                    + "of its own. To continue that cluster here, use 'lattice restore'."
            );
        }

        foreach (Timeline timeline in Enumerable.Reverse(timelines).Where(timeline => !timeline.IsReplaced))
        {
            if (await ReadLastAsync(timeline) is { } last && last.Incarnations.Intersect(cluster.Incarnations).Any())
            {
                TimelineCause? cause =
                    timeline.Number == gapIn ? TimelineCause.Gap
                    : IsClockSetBack(last, cluster.NowMs) ? TimelineCause.Clock
                    : timeline.Header.IsEncrypted != root.Encrypts ? TimelineCause.Encryption
                    : null;
                return new TimelineChoice(timeline, last, cause, next);
            }
        }

        return new TimelineChoice(null, null, next == 1 ? TimelineCause.First : TimelineCause.Restore, next);
    }

    private static async Task<Segment?> ReadLastAsync(Timeline timeline)
    {
        try
        {
            return await timeline.FindLastAsync() is { } number ? await timeline.ReadAsync(number) : null;
        }
        catch (ArchiveException)
        {
            // It is damaged, or has a key that this node lacks. A new timeline needs nothing from it.
            return null;
        }
    }
}
