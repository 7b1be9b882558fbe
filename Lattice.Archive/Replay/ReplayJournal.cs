using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Archive.Format;
using Lattice.Core.Disk;

namespace Lattice.Archive.Replay;

/// <summary>How far a replay has come. It applies only to the same moment, because some groups are ahead of the others.</summary>
/// <param name="Timeline">Id of the timeline.</param>
/// <param name="Parts">Parts of the snapshot that were fetched.</param>
/// <param name="Bytes">Their length.</param>
/// <param name="Checkpoint">Null: the replay begins at the snapshot.</param>
internal sealed record ReplayProgress(
    ulong Timeline,
    ulong AtMs,
    SnapshotName Snapshot,
    int Parts = 0,
    long Bytes = 0,
    ReplayCheckpoint? Checkpoint = null
);

/// <summary>A state that has all entries before a segment, and no other. Each group's digest is proven.</summary>
internal sealed record ReplayCheckpoint(long NextSegment, ulong CompleteMs, ulong LayoutChangedMs, long Entries);

/// <summary>Keeps the progress of a replay in its scratch folder, so that a later process can continue it.</summary>
/// <param name="interval">Least time between two checkpoints.</param>
public sealed class ReplayJournal(IDisk disk, string scratch, TimeProvider time, TimeSpan interval)
{
    // A checkpoint writes the whole state. This keeps checkpoints to a tenth of the time.
    private const int PauseFactor = 9;
    private const int MaxBytes = 4096;

    private readonly string _path = Path.Combine(scratch, "progress.json");
    private long _checkpointedAt = time.GetTimestamp();
    private TimeSpan _lastDuration;
    private ReplayProgress? _saved;

    internal bool IsCheckpointDue =>
        time.GetElapsedTime(_checkpointedAt) is var since && since >= interval && since >= PauseFactor * _lastDuration;

    /// <summary>Returns the saved progress if it is of the same replay, and else forgets it.</summary>
    internal ReplayProgress Continue(ReplayProgress start)
    {
        try
        {
            _saved = disk.ReadText(_path, MaxBytes) is { } text
                ? JsonSerializer.Deserialize(text, ProgressJson.Default.ReplayProgress)
                : null;
        }
        catch (JsonException)
        {
            _saved = null;
        }

        if (_saved is null || (_saved.Timeline, _saved.AtMs, _saved.Snapshot) != (start.Timeline, start.AtMs, start.Snapshot))
        {
            Save(start);
        }

        return _saved!;
    }

    internal string PathOf(ReplayCheckpoint checkpoint) =>
        Path.Combine(scratch, string.Create(CultureInfo.InvariantCulture, $"checkpoint-{checkpoint.NextSegment}.snap"));

    /// <summary>The files that it names must be durable.</summary>
    internal void Save(ReplayProgress progress)
    {
        disk.ReplaceText(_path, JsonSerializer.Serialize(progress, ProgressJson.Default.ReplayProgress));
        if (_saved?.Checkpoint is { } former && former != progress.Checkpoint)
        {
            disk.Delete(PathOf(former));
        }

        _saved = progress;
    }

    /// <param name="state">The parts of a snapshot file.</param>
    internal void Save(ReplayCheckpoint checkpoint, IEnumerable<ReadOnlyMemory<byte>> state)
    {
        long began = time.GetTimestamp();
        disk.Delete(PathOf(checkpoint));
        using (IDiskFile file = disk.Open(PathOf(checkpoint), DiskFileMode.Create))
        {
            foreach (ReadOnlyMemory<byte> part in state)
            {
                file.Write(file.Length, part.Span);
            }

            file.Sync();
        }

        disk.SyncDirectory(scratch);
        Save(_saved! with { Checkpoint = checkpoint });
        _checkpointedAt = time.GetTimestamp();
        _lastDuration = time.GetElapsedTime(began);
    }
}

[JsonSerializable(typeof(ReplayProgress))]
internal sealed partial class ProgressJson : JsonSerializerContext;
