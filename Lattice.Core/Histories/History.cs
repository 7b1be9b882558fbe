using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Lattice.Core.Catalog;
using Lattice.Core.Consensus;

namespace Lattice.Core.Histories;

/// <summary>
/// Which history of its cluster some data belongs to (<c>docs/internals/invariants.md</c>). Each recovery begins one. Immutable.
/// </summary>
/// <param name="Id">It is even for the first history of a cluster, and random and odd for one that a recovery has begun.</param>
/// <param name="Branches">The recoveries that have led to it, the oldest first.</param>
/// <param name="Replaced">Further histories that it has ended: those that a restore has overwritten, and very old ancestors.</param>
public sealed record History(ulong Id, Branch[] Branches, ulong[] Replaced)
{
    /// <summary>Key of its record in the system group, with which it gets into snapshots and backups.</summary>
    internal const string Key = "cluster/history";

    private const int MostBranches = 64;
    private const int MostReplaced = 1_000;

    // Half of the largest record.
    private const int MostBytes = 512 << 10;

    [JsonRequired]
    public int Version { get; init; } = 1;

    /// <summary>The histories that must not be served once this one is known.</summary>
    [JsonIgnore]
    public IEnumerable<ulong> Ended => Replaced.Concat(Branches.Select(branch => branch.Parent));

    /// <summary>The ancestors of which it has every acknowledged write.</summary>
    [JsonIgnore]
    public IEnumerable<ulong> Kept => Enumerable.Reverse(Branches).TakeWhile(branch => branch.IsComplete).Select(branch => branch.Parent);

    /// <summary>
    /// Returns the first history of a cluster. Nodes whose data has none yet derive the same one, also if they cannot reach each other. So
    /// a recovery of such data ends the history of the absent nodes.
    /// </summary>
    internal static History FirstOf(ulong cluster) => new(2 * cluster, [], []);

    internal static ulong NewBranchId(Random random) => (2 * (ulong)random.NextInt64()) + 1;

    /// <summary>
    /// Whether nodes with these ids may exchange Raft's messages. The id is 0 until a node has applied the record of the first history.
    /// </summary>
    public static bool Match(ulong one, ulong other) => one == other || (one == 0 && IsFirst(other)) || (other == 0 && IsFirst(one));

    /// <summary>Whether no recovery has begun it.</summary>
    public static bool IsFirst(ulong id) => id % 2 == 0;

    public static string Format(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    /// <exception cref="CatalogFormatException">The record has a newer format, or is damaged.</exception>
    internal static History Decode(ReadOnlySpan<byte> value) =>
        SystemRecord.Decode(Key, value, HistoryJson.Default.History, static history => history.Version);

    internal byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, HistoryJson.Default.History);

    public bool Ends(ulong other) => Ended.Contains(other);

    /// <summary>Returns the branches that lead here from an ancestor; null if that is none, or they are no longer known.</summary>
    public Branch[]? Since(ulong ancestor)
    {
        int first = Array.FindIndex(Branches, branch => Match(branch.Parent, ancestor));
        return first < 0 ? null : Branches[first..];
    }

    /// <summary>Whether a group may have been recovered on the way from an ancestor to this history.</summary>
    internal bool HasRecoveredSince(ulong ancestor, uint group) =>
        !Match(Id, ancestor) && Since(ancestor)?.Any(branch => branch.PointOf(group) is not null) != false;

    /// <summary>Returns the branches that another history does not have.</summary>
    public Branch[] Beyond(History? other) => [.. Branches.ExceptBy(other?.Branches.Select(b => b.Id) ?? [], branch => branch.Id)];

    /// <summary>
    /// Whether a standby has taken the place of the cluster that has another history. That includes one which restores or forced
    /// elections have begun without knowing of it. Of two promotions that did not know of each other, the later one is the operator's
    /// choice. Wrong clocks can change which that is, but both sites find the same.
    /// </summary>
    public bool HasTakenOverFrom(History other) =>
        !other.Ends(Id)
        && LastPromotionUnknownTo(other) is { } own
        && (Ends(other.Id) || other.LastPromotionUnknownTo(this) is not { } rival || IsLater(own, rival));

    /// <summary>Whether a majority has continued, without any recovery, the history that another one has left.</summary>
    public bool HasOutlasted(History? other) =>
        Beyond(other) is [var first, ..] own && Array.TrueForAll(own, branch => branch.IsContinuation) && other?.Ends(first.Parent) == true;

    /// <summary>Returns the history with which the majority of this one goes on. It is unrelated to the rival.</summary>
    /// <param name="members">The configuration of the system group.</param>
    /// <param name="groups">All groups.</param>
    internal History ContinueBeside(History rival, Configuration members, uint[] groups, ulong nowMs, Random random)
    {
        IEnumerable<Member> rivals =
            from participant in rival.Beyond(this).First(branch => !branch.IsContinuation).Participants
            where members.Incarnations.ContainsKey(participant.Node)
            select new Member(participant.Node, members.Incarnations[participant.Node]);
        var branch = new Branch(NewBranchId(random), Id, nowMs, IsRestore: false, Participants: [], Absent: [], Points: [], groups);
        return Continue(branch with { IsComplete = true, Rivals = [.. rivals] }, replaced: []);
    }

    /// <summary>Returns the history that a standby begins on a state of this one.</summary>
    /// <param name="ends">Where the state ends.</param>
    /// <param name="replaced">The history of the primary, if the standby has not reached it.</param>
    /// <param name="isComplete">Whether the state has every write that this history has acknowledged.</param>
    public History Promote(
        Member[] participants,
        IEnumerable<GroupEnd> ends,
        IEnumerable<ulong> replaced,
        bool isComplete,
        ulong nowMs,
        string? who,
        Random random
    )
    {
        BranchPoint[] points = [.. ends.Select(end => new BranchPoint(end.Group, end.Last, end.Revision, Replicas: []))];
        var branch = new Branch(NewBranchId(random), Id, nowMs, IsRestore: false, participants, Absent: [], points, Unbroken: []);
        return Continue(branch with { IsPromotion = true, IsComplete = isComplete, PromotedBy = who }, replaced);
    }

    /// <summary>Returns the history that a branch begins.</summary>
    /// <param name="replaced">The histories that its first nodes had before they were restored.</param>
    internal History Continue(Branch branch, IEnumerable<ulong> replaced)
    {
        var next = new History(branch.Id, [.. Branches, branch], [.. Replaced, .. replaced.Except([Id, .. Ended])]);
        while (next.Branches.Length > MostBranches || (next.Branches.Length > 1 && next.Encode().Length > MostBytes))
        {
            next = new History(next.Id, next.Branches[1..], [.. next.Replaced, next.Branches[0].Parent]);
        }

        return next with
        {
            Replaced = [.. next.Replaced.TakeLast(MostReplaced)],
        };
    }

    public override string ToString() => Format(Id);

    private static bool IsLater(Branch one, Branch other) => (one.BeganMs, one.Id).CompareTo((other.BeganMs, other.Id)) > 0;

    private Branch? LastPromotionUnknownTo(History other) =>
        Array.FindLast(Beyond(other), branch => branch.IsPromotion && !other.Ends(branch.Id));
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(History))]
[JsonSerializable(typeof(HistoryFile))]
[JsonSerializable(typeof(HistoryReport))]
internal sealed partial class HistoryJson : JsonSerializerContext;
