using System.Globalization;
using Lattice.Grains;

namespace Lattice.Silo.Status;

/// <summary>The archive in the status of a cluster.</summary>
/// <param name="Until">The newest moment that can be restored; null if no node knows one.</param>
/// <param name="AgeSeconds">Time since then.</param>
/// <param name="Failures">What needs an operator, each with its remedy.</param>
public sealed record ArchiveReport(DateTimeOffset? Until, double? AgeSeconds, IReadOnlyList<string> Failures)
{
    // An idle cluster extends its archive once a minute. A failure that ends within that time alarms no operator.
    private const double LongestFailureSeconds = 75;

    // As the alert LatticeArchiveBehind. A target that hangs reports no failure.
    private const double LongestSilenceSeconds = 300;

    /// <summary>Says that writes do not reach the archive, and why; null if they do.</summary>
    internal string? DescribeOutage()
    {
        bool isFailing = Failures.Count > 0 && AgeSeconds is null or > LongestFailureSeconds;
        if (!isFailing && AgeSeconds is null or <= LongestSilenceSeconds)
        {
            return null;
        }

        string lack = Until is { } until
            ? string.Create(CultureInfo.InvariantCulture, $"The archive cannot restore the writes since {until:yyyy-MM-dd HH:mm:ss} UTC.")
            : "The archive has no restorable moment that a node knows.";
        return $"{lack} {(Failures is [var cause, ..] ? cause : "Check that its target answers, and the log of the leader.")}";
    }

    /// <summary>Returns null if no node has an archive.</summary>
    internal static ArchiveReport? Of(IReadOnlyList<NodeStatus> reachable, long clockMs)
    {
        if (reachable.Max(node => node.ArchivedUntilMs) is not { } untilMs)
        {
            return null;
        }

        List<string> failures = [.. reachable.Select(node => node.ArchiveFailure).OfType<string>().Distinct(StringComparer.Ordinal)];
        if (reachable.Where(node => node.ArchivedUntilMs is null).Select(node => node.Node).ToList() is [_, ..] others)
        {
            failures.Add(
                $"The [archive] target is missing on node {string.Join(", ", others)}, so the archive may stall. Set it on every node."
            );
        }

        failures.AddRange(FindDifferences([.. reachable.Where(node => node.ArchiveTarget is not null)]));
        return untilMs == 0
            ? new ArchiveReport(null, null, failures)
            : new ArchiveReport(DateTimeOffset.FromUnixTimeMilliseconds(untilMs), Math.Max(0, clockMs - untilMs) / 1000.0, failures);
    }

    /// <summary>Any node may become the archiver, so each needs the same settings.</summary>
    private static IEnumerable<string> FindDifferences(NodeStatus[] nodes)
    {
        (string Setting, Func<NodeStatus, string> Read)[] settings =
        [
            ("target", node => node.ArchiveTarget!.TrimEnd('/')),
            ("key_file", node => node.ArchiveKeyIds.Count == 0 ? "no key" : $"the keys {string.Join(" and ", node.ArchiveKeyIds)}"),
            ("keep_days", node => node.ArchiveKeepDays.ToString(CultureInfo.InvariantCulture)),
        ];
        foreach ((string setting, Func<NodeStatus, string> read) in settings)
        {
            string[] variants =
            [
                .. nodes
                    .GroupBy(read, StringComparer.Ordinal)
                    .Select(same => $"node {string.Join(", ", same.Select(node => node.Node))} has {same.Key}"),
            ];
            if (variants.Length > 1)
            {
                yield return $"[archive] {setting} differs: {string.Join("; ", variants)}. Make it the same on all nodes.";
            }
        }
    }
}
