using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;

namespace Lattice.Node.Standby;

/// <summary>What the last note in the source says about this site's request.</summary>
internal enum RequestState
{
    /// <summary>This command has made none, or the primary has ended it.</summary>
    None,

    /// <summary>Another standby has one.</summary>
    OfOtherSite,
    Unanswered,
    Answered,

    /// <summary>After the request, the primary has said that it is paused, and the last segment says so too.</summary>
    Confirmed,
}

/// <summary>The timeline that the primary writes, as a promotion sees it.</summary>
/// <param name="IsContested">Whether the primary may be about to leave it, or has another history beside it.</param>
/// <param name="FirstEnd">Its last segment when the command began.</param>
/// <param name="End">Its last segment.</param>
internal sealed record SourceView(TimelineHeader Timeline, bool IsContested, Segment FirstEnd, Segment End)
{
    /// <summary>When another history of the primary has begun, whose writes the standby lacks. Without one, the end of time.</summary>
    public ulong PartedMs { get; init; } = ulong.MaxValue;
}

/// <summary>All that the next step of a promotion depends on.</summary>
/// <param name="Participants">The nodes that were promotable when the command began.</param>
/// <param name="Answers">The last answers of all nodes of the site.</param>
/// <param name="Source">Null if it is lost.</param>
internal sealed record PromotionView(PromotionOptions Options, Member[] Participants, SiteAnswer[] Answers, SourceView? Source)
{
    public RequestState Request { get; init; }

    /// <summary>Whether this command has asked the primary before.</summary>
    public bool HasRequested { get; init; }

    /// <summary>Whether the primary, or another standby with a request, has had its time.</summary>
    public bool HasWaited { get; init; }

    /// <summary>The number of segments that the primary has written since the request.</summary>
    public long SegmentsSinceRequest { get; init; }

    /// <summary>Whether this command has closed the timeline, or has decided to go on without the source.</summary>
    public bool HasClosed { get; init; }

    /// <summary>Whether the nodes that the command has waited for have made no progress for long.</summary>
    public bool IsStalled { get; init; }

    /// <summary>The subjects of the questions that the operator has agreed to.</summary>
    public ImmutableHashSet<string> Agreed { get; init; } = [];

    /// <summary>The operator has accepted that the writes after this time are lost; null: no loss is accepted.</summary>
    public ulong? AcceptedMs { get; init; }

    /// <summary>The participants that answer, and have not halted.</summary>
    public StandbyStatus[] Nodes =>
        [
            .. Answers
                .Select(answer => answer.Standby)
                .OfType<StandbyStatus>()
                .Where(node => Participants.Contains(node.Self) && node.Phase != StandbyPhase.Halted),
        ];

    public bool IsConfirmed => Request == RequestState.Confirmed;

    /// <summary>Returns the time until which a standby that has reached a moment has the writes of all histories of the primary.</summary>
    public ulong WithAllHistories(ulong reachedMs) => Math.Min(reachedMs, Source?.PartedMs ?? ulong.MaxValue);
}

/// <summary>What the command has to do next.</summary>
internal abstract record PromotionStep
{
    /// <param name="Awaited">The nodes that have something to do. If none of them advances, the wait ends.</param>
    /// <param name="Reason">For the operator, if the wait is long.</param>
    public sealed record Wait(Member[] Awaited, string? Reason = null) : PromotionStep;

    public sealed record Refuse(string Reason) : PromotionStep;

    /// <param name="Subject">Names the question, whose text may have changing figures.</param>
    public sealed record Ask(string Subject, string Warning) : PromotionStep;

    /// <param name="Cause">Why the standby lacks writes that the archive has; null if that is not known.</param>
    /// <param name="Furthest">The node with the most writes.</param>
    public sealed record AskForLoss(ulong UntilMs, string? Cause, StandbyStatus Furthest) : PromotionStep;

    /// <summary>Asks the primary to pause.</summary>
    public sealed record Request : PromotionStep;

    /// <summary>Keeps the primary from extending its timeline, and lets the nodes fix their state.</summary>
    public sealed record Close : PromotionStep;

    /// <summary>The only step that cannot be taken back.</summary>
    /// <param name="Nodes">Those with equal states, which begin the new history.</param>
    /// <param name="IsComplete">Whether they have every acknowledged write.</param>
    public sealed record Seal(StandbyStatus[] Nodes, bool IsComplete) : PromotionStep;
}
