using System.Text.Json;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Disk;
using Lattice.Core.Startup;

namespace Lattice.Node.Standby;

/// <summary>The file that makes a data directory that of a standby: a line of JSON, and a line with its checksum.</summary>
/// <param name="Self">The node, with the incarnation that it keeps after its promotion.</param>
/// <param name="Ended">The histories that the node knows to have ended, because it was of their cluster.</param>
internal sealed record StandbyFile(Member Self, ulong[] Ended, int Version = 1)
{
    public const string Name = "standby.json";

    private const int MaxBytes = 64 << 20;

    /// <summary>The data that the node had as part of the former primary; null if none is to be moved or deleted.</summary>
    public FormerData? Former { get; init; }

    /// <summary>Null until the first snapshot is loaded.</summary>
    public LoadedState? State { get; init; }

    /// <summary>The state has at least this.</summary>
    public Checkpoint Checkpoint { get; init; }

    /// <summary>About when the last replayed erasure of a grain was; null if there was none.</summary>
    public ulong? ErasedMs { get; init; }

    public StandbyCut? Cut { get; init; }

    /// <summary>The seal of a promotion without a source that the node has agreed to. It agrees to no other.</summary>
    public TimelineHeader? Accepted { get; init; }

    /// <summary>The seal that promotes the node. With it, a start only completes the takeover.</summary>
    public TimelineHeader? Seal { get; init; }

    public static bool Exists(IDisk disk, string directory) => disk.Exists(Path.Combine(directory, Name));

    /// <exception cref="NodeStartException">The file is damaged, or of a later version.</exception>
    public static StandbyFile Load(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, Name);
        return
            disk.ReadCheckedLine(path, MaxBytes) is { } json
            && JsonSerializer.Deserialize(json, StandbyJson.Default.StandbyFile) is { Version: 1 } file
            ? file
            : throw new NodeStartException(
                $"The file {path} is damaged, or a later version of Lattice has written it. Move {directory} aside and start the node, "
                    + "which then loads a snapshot. Nothing was changed."
            );
    }

    public void Save(IDisk disk, string directory) =>
        disk.ReplaceCheckedLine(Path.Combine(directory, Name), JsonSerializer.Serialize(this, StandbyJson.Default.StandbyFile));
}

/// <param name="Folder">Name of its folder in the data directory.</param>
/// <param name="IsMoved">Whether all of it is in that folder.</param>
/// <param name="HasLaterWrites">False: it is deleted as soon as the node has loaded a snapshot.</param>
/// <param name="Successor">The history that has taken over. The first snapshot has to be of it, or of a later one.</param>
internal sealed record FormerData(string Folder, bool IsMoved, bool HasLaterWrites, ulong Successor);

/// <param name="Number">Names its directory.</param>
/// <param name="Timeline">The timeline of its snapshot.</param>
/// <param name="ReachedMs">It has no later write. This is saved before such a write is replayed.</param>
/// <param name="Memberships">Every key in it that has had the membership table of an application.</param>
internal sealed record LoadedState(int Number, TimelineHeader Timeline, ulong ReachedMs, byte[][] Memberships);

/// <param name="NextSegment">All entries of earlier segments are committed.</param>
/// <param name="UntilMs"><see cref="StandbyStatus.UntilMs"/></param>
/// <param name="MatchedMs"><see cref="StandbyStatus.MatchedMs"/></param>
internal readonly record struct Checkpoint(long NextSegment, ulong UntilMs, ulong MatchedMs);
