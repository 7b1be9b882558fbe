namespace Lattice.Node.Hosting;

/// <summary>Which archive a standby follows, and how closely. Immutable.</summary>
/// <param name="Source">The primary's archive, and the intervals at which the standby looks there.</param>
/// <param name="Delay">Time by which the standby stays behind.</param>
public sealed record StandbyPolicy(ArchivePolicy Source, TimeSpan Delay)
{
    /// <inheritdoc cref="LongestSilence"/>
    internal static readonly TimeSpan UsualSilence = TimeSpan.FromSeconds(90);

    /// <summary>Time between two flushes of the state. A restart replays the segments since the last one.</summary>
    public TimeSpan CheckpointInterval { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>An idle primary writes a segment a minute. After a longer silence, the standby looks for its cause.</summary>
    public TimeSpan LongestSilence { get; init; } = UsualSilence;

    /// <summary>Returns null if the settings name no source.</summary>
    public static StandbyPolicy? Of(StandbySettings settings) =>
        ArchivePolicy.Of(ArchiveSettings.Off with { Target = settings.Source, KeyFile = settings.KeyFile }) is { } source
            ? new StandbyPolicy(source, settings.Delay)
            : null;
}
