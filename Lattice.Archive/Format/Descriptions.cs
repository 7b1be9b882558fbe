using System.Text.Json.Serialization;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;

namespace Lattice.Archive.Format;

/// <summary>Why a timeline began. The names are part of the format.</summary>
public enum TimelineCause
{
    /// <summary>The target was empty.</summary>
    First,

    /// <summary>The cluster was restored, or cannot read where its former timeline ends.</summary>
    Restore,

    /// <summary>No replica had the next entries of a group, or the group was recovered after a loss of its majority.</summary>
    Gap,

    /// <summary>The clocks of the cluster were set back, or the times of some entries are unknown because of that.</summary>
    Clock,

    /// <summary>Encryption was turned on. In version 0.4.0, also that it was turned off.</summary>
    Encryption,

    /// <summary>A standby has taken the cluster's place. The header is the seal, or the first of the new cluster after it.</summary>
    Promotion,
}

/// <summary>The first object of a timeline. Each snapshot has a copy. It is not encrypted, so that it outlasts every key.</summary>
/// <param name="Id">Random. Binds the other objects to this timeline.</param>
/// <param name="Replaces">The timeline that the same cluster has left for this one, or that a seal ends; 0: none.</param>
/// <param name="History">The history of all its entries; null if it began before the cluster had one.</param>
public sealed record TimelineHeader(
    ulong Id,
    ulong ClusterId,
    string ClusterName,
    ulong BeganMs,
    bool IsEncrypted,
    TimelineCause Cause,
    int Replaces,
    History? History = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] Promotion? Promotion = null
);

/// <summary>What the seal of a target says beside the new history.</summary>
/// <param name="UntilMs">The new cluster has every write that was acknowledged before this time.</param>
/// <param name="IsComplete">Whether the primary had paused, so that the new cluster has all its writes.</param>
/// <param name="Nodes">The nodes of the new cluster.</param>
/// <param name="Target">Its archive; empty if it has none.</param>
public sealed record Promotion(ulong UntilMs, bool IsComplete, int[] Nodes, string Target)
{
    /// <summary>Whether the new cluster has written the seal later. It then only stops the former primary, and promotes no node.</summary>
    [JsonIgnore]
    public bool IsRenewed => Nodes is [];

    /// <inheritdoc cref="IsRenewed"/>
    public static Promotion Renewed(string target) => new(UntilMs: 0, IsComplete: false, Nodes: [], target);

    /// <summary>Says where the later writes are.</summary>
    public string DescribeTarget() => Target.Length == 0 ? "The new cluster has no archive." : $"The new cluster archives to {Target}.";
}

/// <summary>A message between a standby and the cluster that writes a timeline.</summary>
/// <param name="Askers">The nodes of the standby that asks the cluster to pause; empty if none does.</param>
/// <param name="IsPaused">Whether the timeline has all writes that the cluster has acknowledged, and it takes no further one.</param>
/// <param name="AnsweredMs">The cluster's time; 0 in a note of a standby.</param>
public sealed record PromotionNote(Member[] Askers, bool IsPaused, ulong AnsweredMs)
{
    /// <summary>Asks only for an answer, and ends a request.</summary>
    public static PromotionNote Greeting { get; } = RequestOf([]);

    [JsonIgnore]
    public bool IsRequest => Askers is not [];

    [JsonIgnore]
    public bool IsAnswer => AnsweredMs > 0;

    public static PromotionNote RequestOf(Member[] askers) => new(askers, IsPaused: false, AnsweredMs: 0);
}

/// <summary>The last object of a snapshot.</summary>
/// <param name="Parts">Number of the objects that make up its file.</param>
/// <param name="LoggedBytes">The timeline's <see cref="Segment.LoggedBytes"/> when it was taken.</param>
/// <param name="KeyId">The key of all its objects; 0: it is not encrypted, or version 0.4.0 wrote it.</param>
/// <param name="CompleteMs">It has every write that was acknowledged before this time; 0: a version up to 0.5.0 wrote it.</param>
public sealed record SnapshotManifest(int Parts, long Bytes, long LoggedBytes, ulong KeyId = 0, ulong CompleteMs = 0);

/// <summary>Names a snapshot of all groups.</summary>
/// <param name="TakenMs">It has no later write.</param>
/// <param name="FirstSegment">Earlier segments have no entry that it lacks.</param>
public readonly record struct SnapshotName(ulong TakenMs, long FirstSegment);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(TimelineHeader))]
[JsonSerializable(typeof(SnapshotManifest))]
[JsonSerializable(typeof(PromotionNote))]
internal sealed partial class ArchiveJson : JsonSerializerContext;
