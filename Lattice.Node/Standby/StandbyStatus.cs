using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;

namespace Lattice.Node.Standby;

/// <summary>What a node of a standby does.</summary>
public enum StandbyPhase
{
    /// <summary>It has no state yet.</summary>
    Loading,
    Following,

    /// <summary>It keeps its state as it is, and waits for the seal of a promotion.</summary>
    Ready,

    /// <summary>A digest has differed. Only an operator ends this phase.</summary>
    Halted,
}

/// <summary>The subject of a <see cref="StandbyDoubt"/>.</summary>
public enum Concern
{
    /// <summary>The node has not read all its rows since its start.</summary>
    Rows,

    /// <summary>It does not know yet whether its host could start it.</summary>
    Start,
    Clock,
    Peers,
    OwnTarget,

    /// <summary>The node cannot write to its source.</summary>
    Source,

    /// <summary>The primary does not answer.</summary>
    Primary,
}

/// <summary>A check that has not passed. A promotion may fail for it, or ask the operator.</summary>
/// <param name="Text">The finding, with the remedy.</param>
public sealed record StandbyDoubt(Concern Concern, string Text);

/// <summary>The state with which a node is ready for its promotion.</summary>
/// <param name="Seal">As in the <see cref="PromotionOrder"/>.</param>
/// <param name="AtMs">The moment that the request has named; null: the end of the timeline.</param>
/// <param name="UntilMs">It has every write that was acknowledged before this time.</param>
/// <param name="IsComplete">Whether it has all writes of a primary that has paused.</param>
public sealed record StandbyCut(int Seal, ulong? AtMs, ulong UntilMs, bool IsComplete, History History, GroupEnd[] Groups);

/// <summary>The status of one node of a standby. Times are milliseconds since 1970, and 0 if there is none.</summary>
public sealed record StandbyStatus(Member Self, string Source, TimeSpan Delay)
{
    public StandbyPhase Phase { get; init; }

    /// <summary>It has every write that the primary has acknowledged before this time.</summary>
    public ulong UntilMs { get; init; }

    /// <summary>The last such time at which all its groups had the primary's digests.</summary>
    public ulong MatchedMs { get; init; }

    /// <summary>It has no later write.</summary>
    public ulong ReachedMs { get; init; }

    /// <summary>Id of the timeline that it can follow to its end; 0 if it needs another snapshot.</summary>
    public ulong Timeline { get; init; }

    public long NextSegment { get; init; }

    /// <summary>Bytes that it has read of the snapshot which it loads; null if it loads none.</summary>
    public long? LoadedBytes { get; init; }

    /// <summary>The order of a promotion that it obeys.</summary>
    public PromotionOrder? Request { get; init; }

    /// <summary>False for versions up to 0.6.0.</summary>
    public bool TakesOrders { get; init; }

    /// <summary>Whether it is still repeating its checks for that order.</summary>
    public bool IsChecking { get; init; }

    /// <summary>The primary's last timeline that it knows, once it has a <see cref="Cut"/>. A seal has to end that history.</summary>
    public TimelineHeader? Followed { get; init; }

    /// <inheritdoc cref="StandbyFile.Accepted"/>
    public TimelineHeader? Accepted { get; init; }

    public StandbyCut? Cut { get; init; }

    /// <summary>Why it does not advance, with the remedy.</summary>
    public string? Problem { get; init; }

    /// <summary>Why its state cannot be promoted, with the remedy.</summary>
    public string? Obstacle { get; init; }

    public IReadOnlyList<StandbyDoubt> Doubts
    {
        get => field ?? [];
        init;
    }

    public IReadOnlyList<int> UnreachablePeers
    {
        get => field ?? [];
        init;
    }

    /// <summary>Whether it cannot read its source, or finds no archive there.</summary>
    public bool LacksSource { get; init; }

    /// <inheritdoc cref="PrimaryContact.IsUnheard"/>
    public bool IsUnheard { get; init; }

    /// <inheritdoc cref="PrimaryContact.MayReadCopy"/>
    public bool MayReadCopy { get; init; }

    /// <inheritdoc cref="PrimaryContact.PrimaryLeadMs"/>
    public ulong PrimaryLeadMs { get; init; }

    /// <summary>The names of the primary's tokens that are valid in its state; null from versions up to 0.6.0.</summary>
    public string? ValidTokens { get; init; }

    /// <summary>The feature level of its state; 0 from versions up to 0.6.0.</summary>
    public int Level { get; init; }

    /// <summary>Whether it serves all machines and users without tokens.</summary>
    public bool IsInsecure { get; init; }

    [JsonIgnore]
    public bool IsPromotable => Phase is StandbyPhase.Following or StandbyPhase.Ready && Obstacle is null;

    /// <summary>Returns all that keeps a promotion from succeeding now, without a question. A healthy node has nothing.</summary>
    public IEnumerable<string> DescribeProblems() =>
        new[] { Problem, Obstacle }.Concat(Doubts.Select(doubt => doubt.Text)).OfType<string>();

    /// <summary>Returns a time that is no later than one of the archive, by the clocks of both sites.</summary>
    public ulong ByBothClocks(ulong archivedMs) => archivedMs - Math.Min(archivedMs, PrimaryLeadMs);

    /// <summary>Returns null if the node has no such doubt.</summary>
    internal string? Describe(Concern concern) => Doubts.FirstOrDefault(doubt => doubt.Concern == concern)?.Text;

    /// <summary>Returns null for other bytes.</summary>
    public static StandbyStatus? TryDecode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, StandbyJson.Default.StandbyStatus);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, StandbyJson.Default.StandbyStatus);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(StandbyStatus))]
[JsonSerializable(typeof(StandbyFile))]
[JsonSerializable(typeof(HaltReport))]
[JsonSerializable(typeof(PromotionOrder))]
internal sealed partial class StandbyJson : JsonSerializerContext;
