using System.Globalization;
using Lattice.Archive.Format;
using Lattice.Archive.Timelines;
using Lattice.Cli.Output;

namespace Lattice.Cli.Archives;

/// <summary>An intact archive protects a cluster only if that cluster still writes to it.</summary>
internal static class ArchiveCurrency
{
    // Even an idle cluster writes every minute. The rest allows for restarts and for clocks that differ.
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    /// <summary>Whether a cluster still writes an archive that ends at this time.</summary>
    public static bool IsRecent(ulong endMs, ulong nowMs) => endMs + MaxAge.TotalMilliseconds >= nowMs;

    /// <summary>Returns why the archive would not restore the cluster's present data; null if nothing shows that.</summary>
    /// <param name="current">The archive's <see cref="TimelineSelection.Current"/> timelines.</param>
    /// <param name="clusterId">The id of the running cluster that has this target; null: unknown.</param>
    /// <param name="nowMs">When the timelines were read.</param>
    public static string? FindProblem(IEnumerable<(ulong ClusterId, ulong? ToMs)> current, ulong? clusterId, ulong nowMs)
    {
        (ulong ClusterId, ulong? ToMs)[] own = [.. current.Where(timeline => timeline.ClusterId == (clusterId ?? timeline.ClusterId))];
        if (own is [])
        {
            return string.Create(
                CultureInfo.InvariantCulture,
                $"The archive is that of another cluster ({current.Last().ClusterId:x16}), and has no write of the running one "
                    + $"({clusterId:x16}). Give the cluster an empty target."
            );
        }

        if (own.Max(timeline => timeline.ToMs) is not { } endMs || IsRecent(endMs, nowMs))
        {
            return null;
        }

        return $"The archive ends at {Moment.Text(endMs)}, {HumanText.Duration(TimeSpan.FromMilliseconds(nowMs - endMs))} ago by this "
            + "machine's clock. It lacks all later writes. 'lattice status' shows why. To check an archive that has ended, add --timeline.";
    }
}
