using Lattice.Archive.Format;
using Lattice.Archive.Targets;

namespace Lattice.Node.Hosting;

/// <summary>Where and how often the cluster is archived. Immutable.</summary>
/// <param name="Address">The target, for messages.</param>
/// <param name="Keep">Time for which a moment stays restorable.</param>
public sealed record ArchivePolicy(string Address, Func<IArchiveTarget> OpenTarget, Func<ArchiveKeys> LoadKeys, TimeSpan Keep)
{
    /// <summary>Longest time for which entries are collected before they are written.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Time between two requests for new entries.</summary>
    public TimeSpan Pause => Interval / 5;

    /// <summary>A snapshot is due after this much log, or as much as the last one had if that is more.</summary>
    public long LogBytesPerSnapshot { get; init; } = 1L << 30;

    /// <summary>Time for which no replica has the next entry of a group, before a new timeline begins.</summary>
    public TimeSpan GapAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Time between two checks of the target, and between two deletions of old objects.</summary>
    public TimeSpan CleanupInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Time for which the request of a promotion holds without a renewal, on both sites.</summary>
    public TimeSpan LongestPause { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>Returns null if the settings name no target.</summary>
    internal static ArchivePolicy? Of(ArchiveSettings settings)
    {
        if (!settings.IsOn)
        {
            return null;
        }

        return new ArchivePolicy(
            settings.Target,
            () => TargetAddress.OpenForNode(settings.Target),
            () => ArchiveKeys.Load(settings.KeyFile),
            TimeSpan.FromDays(settings.KeepDays)
        )
        {
            Interval = settings.Interval,
        };
    }
}
