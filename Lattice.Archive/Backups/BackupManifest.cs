using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Archive.Format;
using Lattice.Core.Maintenance;
using Lattice.Core.Replay;
using Lattice.Core.Snapshots;

namespace Lattice.Archive.Backups;

/// <summary>
/// The manifest <c>backup.json</c>, the first file of a backup. Documented in <c>docs/json-output.md</c>. Fields may be added, never
/// changed or removed.
/// </summary>
public sealed record BackupManifest
{
    /// <summary>The backup format that this version reads and writes.</summary>
    public const int CurrentFormat = 1;

    public required int Format { get; init; }

    /// <summary>Id of the source node; 0 in a backup of the cluster.</summary>
    public required int Node { get; init; }

    public required string Cluster { get; init; }

    /// <summary>Id of the cluster, 16 hexadecimal digits.</summary>
    public required string ClusterId { get; init; }

    /// <summary>Version of the source node.</summary>
    public required string LatticeVersion { get; init; }

    /// <summary>Time of the snapshot.</summary>
    public required DateTimeOffset TakenAt { get; init; }

    /// <summary>Name of the snapshot file in the file.</summary>
    public required string Snapshot { get; init; }

    public required IReadOnlyList<BackupManifestGroup> Groups { get; init; }

    /// <summary>Groups of the cluster that a partial backup lacks; null if it has all.</summary>
    public IReadOnlyList<uint>? MissingGroups { get; init; }

    /// <summary>True if the backup may lack writes that were acknowledged before <see cref="TakenAt"/>; otherwise null.</summary>
    public bool? MayBeOutdated { get; init; }

    /// <summary>True if the backup may contain transactions over groups in part; otherwise null.</summary>
    public bool? MayHavePartialTransactions { get; init; }

    /// <summary>What a reader of the backup has to know.</summary>
    [JsonIgnore]
    public IEnumerable<string> Notices => ((string?[])[PartialNotice, DoubtNotice]).OfType<string>();

    /// <summary>Explains a backup that needs <c>--force</c>; null for others.</summary>
    [JsonIgnore]
    public string? DoubtNotice =>
        (MayBeOutdated, MayHavePartialTransactions) switch
        {
            (true, true) =>
                "The snapshots may lack acknowledged writes and have transactions in part: a group had no majority or was behind.",
            (true, _) => "The snapshot may lack acknowledged writes: a group had no majority, or its replica was behind.",
            (_, true) => "The snapshots may have transactions over groups in part: these could not be paused for long enough.",
            _ => null,
        };

    /// <summary>Whether <c>backup --cluster</c> wrote it.</summary>
    [JsonIgnore]
    public bool IsOfCluster => Node == 0;

    /// <summary>The source, for messages.</summary>
    [JsonIgnore]
    public string Source => IsOfCluster ? "all groups" : $"node {Node}";

    /// <summary>Explains a partial backup; null if it has all groups.</summary>
    [JsonIgnore]
    public string? PartialNotice =>
        MissingGroups is [_, ..]
            ? $"This backup is partial: node {Node} did not store group {string.Join(", ", MissingGroups)}. It can restore that node, "
                + "but not the cluster. 'lattice backup --cluster FILE' backs up all groups."
            : null;

    /// <summary>Describes abandoned data as a backup of its node. No barrier has held its transactions.</summary>
    public static BackupManifest Of(AbandonedData data) =>
        Of(data.State) with
        {
            Node = data.State.Info.Node,
            Groups =
            [
                .. data.State.Groups.Select(g => new BackupManifestGroup(g.Group, g.Applied.Index, g.Applied.Term, Confirmed: false)),
            ],
            MissingGroups = data.State.Coverage.Missing is { Count: > 0 } missing ? missing : null,
            MayBeOutdated = true,
            MayHavePartialTransactions = data.HasSeveralGroups ? true : null,
        };

    /// <summary>Describes a moment of the archive as a backup of the cluster.</summary>
    public static BackupManifest Of(RestoredState state) =>
        new()
        {
            Format = CurrentFormat,
            Node = 0,
            Cluster = state.Info.ClusterName,
            ClusterId = state.Info.ClusterId.ToString("x16", CultureInfo.InvariantCulture),
            LatticeVersion = typeof(BackupManifest).Assembly.GetName().Version!.ToString(3),
            TakenAt = Moment.ToTime(state.Info.CreatedMs),
            Snapshot = SnapshotFile.NameOf(state.Info.Number),
            Groups = [.. state.Groups.Select(g => new BackupManifestGroup(g.Group, g.Applied.Index, g.Applied.Term, Confirmed: true))],
        };

    /// <summary>Returns it with the name and the id that a copy of the cluster gets.</summary>
    public BackupManifest OfCopy(string name)
    {
        ulong id = ClusterCopy.IdOf(ulong.Parse(ClusterId, NumberStyles.HexNumber, CultureInfo.InvariantCulture), name);
        return this with { Cluster = name, ClusterId = id.ToString("x16", CultureInfo.InvariantCulture) };
    }
}

/// <summary>A Raft group in a backup.</summary>
/// <param name="Group">Id of the group.</param>
/// <param name="AppliedIndex">Last applied entry in the backup.</param>
/// <param name="Term">Term of that entry.</param>
/// <param name="Confirmed">Whether other replicas had confirmed the state.</param>
/// <param name="Node">In a backup of the cluster, the node whose replica was read.</param>
public sealed record BackupManifestGroup(uint Group, ulong AppliedIndex, ulong Term, bool Confirmed, int? Node = null);

[JsonSerializable(typeof(BackupManifest))]
internal sealed partial class ManifestJson : JsonSerializerContext
{
    public static ManifestJson Indented { get; } =
        new(
            new JsonSerializerOptions
            {
                PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
                DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
                Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
                WriteIndented = true,
                AllowDuplicateProperties = false,
            }
        );
}
