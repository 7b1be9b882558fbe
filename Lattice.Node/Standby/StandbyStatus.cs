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

/// <summary>The state with which a node is ready for its promotion.</summary>
/// <param name="Seal">The number of the header that it waits for.</param>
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

    /// <summary>The request for a promotion that it obeys.</summary>
    public PromotionRequest? Request { get; init; }

    public StandbyCut? Cut { get; init; }

    /// <summary>Why it does not advance, with the remedy.</summary>
    public string? Problem { get; init; }

    /// <summary>Why its state cannot be promoted, with the remedy.</summary>
    public string? Obstacle { get; init; }

    /// <summary>The names of the primary's tokens that are valid in its state; null from versions up to 0.6.0.</summary>
    public string? ValidTokens { get; init; }

    /// <summary>The feature level of its state; 0 from versions up to 0.6.0.</summary>
    public int Level { get; init; }

    /// <summary>Whether it serves all machines and users without tokens.</summary>
    public bool IsInsecure { get; init; }

    [JsonIgnore]
    public bool IsPromotable => Phase is StandbyPhase.Following or StandbyPhase.Ready && Obstacle is null;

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
internal sealed partial class StandbyJson : JsonSerializerContext;
