using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Core.Replay;
using Lattice.Silo.Records;

namespace Lattice.Cli.Archives;

// JSON output, documented in docs/json-output.md. Fields may be added, never changed or removed.

/// <summary>A state from the archive: its moment, the entries executed after its snapshot, and the digests of its groups.</summary>
internal sealed record ReplayReport(
    string Cluster,
    DateTimeOffset Reached,
    long Entries,
    IReadOnlyList<ReplayedGroupReport> Groups,
    int Timeline
)
{
    public static ReplayReport Of(RestoredState state) =>
        new(
            state.Info.ClusterName,
            Moment.ToTime(state.Info.CreatedMs),
            state.Entries,
            [
                .. state.Groups.Select(g => new ReplayedGroupReport(
                    g.Group,
                    g.Applied.Index,
                    g.Digest.ToString("x32", CultureInfo.InvariantCulture)
                )),
            ],
            state.Timeline
        );

    public string Describe() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"Reached {Moment.Text(Moment.Of(Reached))} of '{Cluster}' in timeline {Timeline} after {Entries:N0} log entries. "
                + $"The digests of all {Groups.Count} groups match those that the cluster recorded."
        );
}

internal sealed record ReplayedGroupReport(uint Group, ulong AppliedIndex, string Digest);

/// <summary>
/// A timeline in <c>lattice archive list</c>. The ranges are the moments that can be restored, and the times are null if there is none.
/// The damage is the first object that is missing or does not open.
/// </summary>
internal sealed record TimelineReport(
    int Timeline,
    string Cluster,
    string Cause,
    bool Encrypted,
    DateTimeOffset? From,
    DateTimeOffset? To,
    string? Damage,
    IReadOnlyList<RangeReport> Ranges,
    int? Replaces
)
{
    public static TimelineReport Of(TimelineInventory inventory)
    {
        TimelineHeader header = inventory.Timeline.Header;
        RangeReport[] ranges =
        [
            .. inventory.Ranges.Select(range => new RangeReport(Moment.ToTime(range.FromMs), Moment.ToTime(range.ToMs))),
        ];
        return new TimelineReport(
            inventory.Timeline.Number,
            header.ClusterName,
            header.Cause.ToString().ToLowerInvariant(),
            header.IsEncrypted,
            ranges.FirstOrDefault()?.From,
            ranges.LastOrDefault()?.To,
            inventory.Damage is [var first, ..] ? first : null,
            ranges,
            header.Replaces == 0 ? null : header.Replaces
        );
    }
}

internal sealed record RangeReport(DateTimeOffset From, DateTimeOffset To);

/// <summary>A line of <c>lattice archive history</c>, with the record after the change.</summary>
internal sealed record HistoryReport(DateTimeOffset At, int Timeline, RecordReport Record);

/// <summary>How the records with a prefix in a backup or archive differ from those of the cluster.</summary>
/// <param name="Missing">The cluster does not have them.</param>
/// <param name="Changed">The cluster has another value or expiry.</param>
/// <param name="Unchanged">The cluster has the same.</param>
/// <param name="Newer">Only the cluster has them. They stay, unless the restore is exact.</param>
internal sealed record PrefixDifference(long Missing, long Changed, long Unchanged, long Newer)
{
    public string Describe() =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{Missing:N0} missing in the cluster, {Changed:N0} changed, {Unchanged:N0} unchanged, {Newer:N0} only in the cluster"
        );
}
