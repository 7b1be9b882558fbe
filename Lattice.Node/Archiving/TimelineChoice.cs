using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Node.Status;

namespace Lattice.Node.Archiving;

/// <summary>A timeline that its writer could not continue, and why.</summary>
internal sealed record TimelineEnd(ulong TimelineId, TimelineCause Cause);

/// <summary>The timeline that an archiver continues, or why it has to begin one.</summary>
/// <param name="Own">Null if the target has no timeline of the cluster's present history.</param>
/// <param name="Cause">Why a timeline has to begin; null if <paramref name="Own"/> can continue.</param>
/// <param name="NextNumber">Number of the new timeline. If it is taken, this choice is outdated.</param>
internal sealed record TimelineChoice(OwnTimeline? Own, TimelineCause? Cause, int NextNumber)
{
    // More than the clocks of two archivers differ.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(5);

    // The time from the header of a timeline to its first segment, on a slow target.
    private static readonly TimeSpan LongestBeginning = TimeSpan.FromSeconds(10);

    public static bool IsClockSetBack(ulong earlierMs, ulong nowMs) => nowMs < Moment.Before(earlierMs, ClockTolerance);

    /// <summary>
    /// Returns null if the target has a later history, and while a former archiver may still be beginning a timeline.
    /// </summary>
    /// <param name="ended">The last timeline that this node could not continue; null: none.</param>
    /// <exception cref="ArchiveException">The target belongs to another cluster, or this node lacks a key.</exception>
    public static async Task<TimelineChoice?> FindAsync(
        ArchiveRoot root,
        ArchivedCluster cluster,
        ArchiveState state,
        ArchivedHistories histories,
        TimelineEnd? ended
    )
    {
        // A directory may be empty only while its volume is not mounted. Afterwards, the numbers must not collide.
        int next = Math.Max(await root.NextNumberAsync(), state.SeenTimeline + 1);
        List<Timeline> timelines = await root.ListAsync(damaged: static _ => { });
        RequireOwnTarget(timelines, cluster);
        RequireEncryptionToContinue(timelines, root);
        if (!await histories.MayContinueAsync(timelines))
        {
            return null;
        }

        if (timelines is [.., var last] && await IsBeginningAsync(last, cluster.NowMs))
        {
            return null;
        }

        OwnTimeline? own = await OwnTimeline.FindAsync(timelines, cluster);
        if (own is not { HasDamagedEnd: false })
        {
            await RequireKeysOfOthersAsync(cluster, state, needsAllAnswers: timelines.Count == 0 && !root.Encrypts);
        }

        TimelineCause? cause =
            own is { IsClosed: true } && !cluster.HasHistoryOf(own.Timeline.Header) && timelines[^1].Header.Promotion is not null
                ? TimelineCause.Promotion
            : own is not null ? await FindEndAsync(own, root, cluster, ended)
            : timelines.Count == 0 ? TimelineCause.First
            : TimelineCause.Restore;
        return new TimelineChoice(own, cause, next);
    }

    private static async Task<bool> IsBeginningAsync(Timeline timeline, ulong nowMs) =>
        timeline.Header.Promotion is null
        && (Moment.ToTime(nowMs) - Moment.ToTime(timeline.Header.BeganMs)).Duration() < LongestBeginning
        && await timeline.FindLastAsync() is null;

    private static async Task<TimelineCause?> FindEndAsync(OwnTimeline own, ArchiveRoot root, ArchivedCluster cluster, TimelineEnd? ended)
    {
        if (own.Timeline.Header.Id == ended?.TimelineId)
        {
            return ended.Cause;
        }

        if (IsClockSetBack(await own.FindLatestTimeAsync(), cluster.NowMs))
        {
            return TimelineCause.Clock;
        }

        if (own.HasDamagedEnd || own.IsClosed || !cluster.HasHistoryOf(own.Timeline.Header))
        {
            return TimelineCause.Gap;
        }

        return own.Timeline.Header.IsEncrypted == root.Encrypts ? null : TimelineCause.Encryption;
    }

    private static void RequireOwnTarget(List<Timeline> timelines, ArchivedCluster cluster)
    {
        if (timelines.Find(timeline => timeline.Header.ClusterId != cluster.Catalog.ClusterId) is { Header: var foreign })
        {
            throw new ArchiveException(
                $"It has the archive of another cluster, '{foreign.ClusterName}' ({foreign.ClusterId:x16}). Give each cluster a target "
                    + "of its own. To continue that cluster here, use 'lattice restore'."
            );
        }
    }

    private static void RequireEncryptionToContinue(List<Timeline> timelines, ArchiveRoot root)
    {
        if (timelines is [.., { Header.IsEncrypted: true }] && !root.Encrypts)
        {
            throw new ArchiveException(
                "The archive is encrypted, and this node has no [archive] key_file. Set it. To end the encryption, give all nodes a new, "
                    + "empty target without a key."
            );
        }
    }

    /// <summary>
    /// A node that cannot read the cluster's timeline may just have the wrong key file. It must not begin one that is in plain text, or
    /// that only it can read.
    /// </summary>
    private static async Task RequireKeysOfOthersAsync(ArchivedCluster cluster, ArchiveState state, bool needsAllAnswers)
    {
        foreach ((int node, NodeStatus? status) in await cluster.GetStatusOfAllAsync())
        {
            if (status is null && needsAllAnswers)
            {
                throw new ArchiveException(
                    $"An archive without encryption begins only when every node has confirmed that it has no key_file, and node {node} "
                        + "does not answer. Start it, or remove it."
                );
            }

            if (status?.ArchiveKeyIds.Except(state.KeyIds, StringComparer.Ordinal).Any() == true)
            {
                throw new ArchiveException(
                    $"Node {node} has a key that this node lacks, or cannot read its key file. Give all nodes the same [archive] key_file."
                );
            }
        }
    }
}
