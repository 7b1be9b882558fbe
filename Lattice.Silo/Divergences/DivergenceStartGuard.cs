using Lattice.Core.Disk;
using Lattice.Core.Reports;
using Lattice.Silo.Configuration;

namespace Lattice.Silo.Divergences;

/// <summary>
/// Prevents a diverged node from starting until an operator clears the divergence. The file of the divergence report is the
/// marker.
/// </summary>
internal static class DivergenceStartGuard
{
    /// <summary>
    /// Whether the marker exists and the node has a log. An operator who deleted the log has cleared the divergence, because
    /// the diverged state cannot be replayed.
    /// </summary>
    public static bool IsUncleared(NodeSettings settings) => File.Exists(PathOf(settings)) && HasLog(settings);

    /// <exception cref="UnclearedDivergenceException">The divergence is not cleared.</exception>
    public static void ThrowIfUncleared(NodeSettings settings)
    {
        if (IsUncleared(settings))
        {
            throw new UnclearedDivergenceException(DescribeRemedy(settings));
        }
    }

    /// <summary>
    /// Archives the marker, if it exists, and the rest of the diverged state. Snapshots stay, because they may come from a
    /// healthy node.
    /// </summary>
    public static void Archive(NodeSettings settings, DateTimeOffset now)
    {
        if (File.Exists(PathOf(settings)))
        {
            DivergenceReportFile.TryRead(new PhysicalDisk(), PathOf(settings), out DivergenceReport? report, out _);
            ClearedDivergence.Save(settings, "an operator who deleted the node's log", now, report);
            DivergedDataArchive.MoveToArchive(settings.Storage.DataDirectory, now, withSnapshots: false);
        }
    }

    /// <summary>Returns the error message, with the remedy.</summary>
    public static string DescribeRemedy(NodeSettings settings) =>
        $"Node {settings.Node} stopped after a state divergence and does not start until the divergence is cleared. The report "
        + $"is {PathOf(settings)}; 'lattice admin analyze {PathOf(settings)}' explains it. "
        + $"Correct the cause. Then {RemedyOf(settings)}. Nothing was changed.";

    /// <summary>Returns the path of the node's divergence report.</summary>
    public static string PathOf(NodeSettings settings) => Path.Combine(settings.Storage.DataDirectory, DivergenceReportFile.FileName);

    // A node in an application has no file from which the commands could learn its directory.
    private static string RemedyOf(NodeSettings settings) =>
        File.Exists(settings.File)
            ? $"restore a backup with 'lattice restore {settings.Node} FILE', or let the node copy all "
                + $"data from the other nodes with 'lattice admin clear-divergence {settings.Node} --yes'"
            : "let the node copy all data from the other nodes with 'lattice admin clear-divergence "
                + $"{settings.Node} --data-dir {settings.Storage.DataDirectory} --yes'";

    private static bool HasLog(NodeSettings settings)
    {
        string log = Path.Combine(settings.Storage.DataDirectory, "wal");
        return Directory.Exists(log) && Directory.EnumerateFiles(log, "*.wal").Any();
    }
}

/// <summary>The node has an uncleared divergence. The message contains the remedy.</summary>
internal sealed class UnclearedDivergenceException(string message) : Exception(message)
{
    /// <summary>Whether this start detected the divergence.</summary>
    public bool IsNew { get; init; }
}
