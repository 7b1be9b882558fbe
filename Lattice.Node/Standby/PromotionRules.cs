using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Node.Hosting;
using static Lattice.Node.Standby.PromotionStep;

namespace Lattice.Node.Standby;

/// <summary>
/// Decides on the next step of a promotion, from observations alone. <c>docs/internals/standby.md</c> has its states. Each rule returns
/// null if it lets the promotion pass.
/// </summary>
internal static class PromotionRules
{
    // One segment may have been on its way before the request.
    private const int SegmentsWithoutAnswer = 2;

    public static PromotionStep Next(PromotionView view) =>
        view switch
        {
            { HasClosed: true } => Conclude(view),
            { Source: null } => Prepare(view) ?? AskForLossOfSource(view) ?? new Close(),
            { HasRequested: false } => Prepare(view) ?? RequestInTurn(view),
            _ => AwaitPrimary(view) ?? AwaitLastWrites(view) ?? CheckNodes(view) ?? CheckLoss(view) ?? new Close(),
        };

    /// <summary>The primary does not have to pause while the nodes check themselves and catch up.</summary>
    private static PromotionStep? Prepare(PromotionView view) =>
        Await(view, node =>
            !HasOrder(node, view) || node.IsChecking || LacksPeer(node, view) || MustReplay(node, view, view.Source?.FirstEnd)
        )
        ?? RefuseUnheard(view)
        ?? CheckNodes(view);

    private static PromotionStep RequestInTurn(PromotionView view) =>
        view is { Request: RequestState.OfOtherSite, HasWaited: false } ? new Wait([]) : new Request();

    private static PromotionStep? AwaitPrimary(PromotionView view) =>
        view switch
        {
            { Request: RequestState.None or RequestState.OfOtherSite } => RequestInTurn(view),
            { IsConfirmed: true } => null,
            { HasWaited: false } => new Wait([]),
            { Request: RequestState.Unanswered, SegmentsSinceRequest: >= SegmentsWithoutAnswer } => new Refuse(
                $"{view.Options.Source} keeps growing, and the primary does not answer there. It would go on beside the new cluster. "
                    + "Either that is a copy of its archive, or it runs an earlier version. Correct that, or stop the primary."
            ),
            { Request: RequestState.Unanswered } => RefuseUnheard(view) ?? (PromotionStep?)AwaitSilence(view),
            _ => null,
        };

    /// <summary>Only its silence tells the archive of a lost primary from a copy, which gets a segment at least each minute.</summary>
    private static Wait? AwaitSilence(PromotionView view) =>
        view.Nodes is not [] && Array.TrueForAll(view.Nodes, node => node.MayReadCopy)
            ? new Wait(
                [],
                $"The primary has never answered these nodes, so {view.Options.Source} may be a copy of its archive. Waiting until it has "
                    + $"not grown for {StandbyPolicy.UsualSilence.TotalSeconds:0} s."
            )
            : null;

    /// <summary>A primary that does not pause keeps adding segments. Its operator has accepted that these may be lost.</summary>
    private static Wait? AwaitLastWrites(PromotionView view) =>
        view is { IsConfirmed: false, AcceptedMs: not null } ? null : Await(view, node => MustReplay(node, view, view.Source!.End));

    private static Refuse? RefuseUnheard(PromotionView view) =>
        view.Source is not null && Array.Find(view.Nodes, node => node.IsUnheard) is { } unheard
            ? new Refuse(
                $"{unheard.Describe(Concern.Primary)} To promote nevertheless, stop the primary first, and repeat the command when the "
                    + $"source has not grown for {StandbyPolicy.UsualSilence.TotalSeconds:0} s."
            )
            : null;

    /// <summary>Holds from the beginning until the seal.</summary>
    private static PromotionStep? CheckNodes(PromotionView view)
    {
        StandbyStatus[] usable = Array.FindAll(view.Nodes, node => node.IsPromotable);
        if (PromotionStart.FindPassed(view.Nodes, view.Options.AtMs) is { } passed)
        {
            return new Refuse(passed);
        }

        if (usable is [])
        {
            return new Refuse($"No node of the standby can be promoted. {PromotionStart.DescribeUnusable(view.Answers)}");
        }

        if (Array.Find(usable, node => LacksPeer(node, view)) is { } isolated)
        {
            return new Refuse($"{isolated.Describe(Concern.Peers)} Or stop the nodes that are cut off, and repeat the command.");
        }

        // While the primary serves, nothing is gained by a risk.
        if (view.IsConfirmed && FindDoubt(usable, Concern.Clock) is { } clock)
        {
            return new Refuse(clock);
        }

        return AskForAbsent(view, usable)
            ?? AskFor(Concern.Rows, view, usable, "If they are damaged, the node halts after the promotion.")
            ?? AskFor(Concern.Start, view, usable, "It may stop after the promotion.")
            ?? AskFor(Concern.OwnTarget, view, usable, "")
            ?? (view.HasWaited || view.Source is null ? AskFor(Concern.Clock, view, usable, "") : null);
    }

    private static Ask? AskForAbsent(PromotionView view, StandbyStatus[] usable)
    {
        // Each further loss of a node is another question.
        string subject = $"{usable.Length} nodes";
        return usable.Length == view.Answers.Length || view.Agreed.Contains(subject)
            ? null
            : new Ask(
                subject,
                $"{PromotionStart.DescribeUnusable(view.Answers)} The new cluster would begin with {usable.Length} of "
                    + $"{view.Answers.Length} nodes. The others join it like new nodes."
            );
    }

    private static Ask? AskFor(Concern concern, PromotionView view, StandbyStatus[] nodes, string consequence) =>
        !view.Agreed.Contains($"{concern}") && FindDoubt(nodes, concern) is { } doubt
            ? new Ask($"{concern}", $"{doubt} {consequence}".TrimEnd())
            : null;

    /// <summary>Decides before the close whether writes may be lost. The cuts of the nodes can only show a greater loss.</summary>
    private static PromotionStep? CheckLoss(PromotionView view)
    {
        SourceView source = view.Source!;
        StandbyStatus[] current = Array.FindAll(view.Nodes, node => IsAtEnd(node, view));
        if (view.IsConfirmed && current is not [] && view.Options.AtMs is null && !source.IsContested)
        {
            return null;
        }

        string? problem = view.Nodes.Select(node => node.Problem).FirstOrDefault(problem => problem is not null);
        if (view.IsConfirmed && current is [] && NeedsCurrentTimeline(view))
        {
            return new Refuse(
                $"The primary runs, and the standby cannot reach {(view.Options.AtMs is null ? "its last writes" : "that moment")} yet. "
                    + $"{problem ?? "It loads a snapshot."} Repeat the command when it has caught up."
            );
        }

        // A node with a delay replays the rest only when the timeline is closed.
        ulong untilMs = view.Nodes.Max(node => current.Contains(node) && node.Delay > TimeSpan.Zero ? source.End.CompleteMs : node.UntilMs);
        return AskForLossAfter(
            Math.Min(untilMs, view.Options.AtMs ?? ulong.MaxValue),
            view,
            current is [] || source.IsContested ? problem : null
        );
    }

    /// <summary>Without the source, only a majority of the nodes can keep two operators from beginning two clusters.</summary>
    private static PromotionStep? AskForLossOfSource(PromotionView view)
    {
        const string Subject = "source";
        int usable = view.Nodes.Count(node => node.IsPromotable);
        if (2 * usable <= view.Answers.Length)
        {
            return new Refuse(
                $"Without its source, a promotion needs most of the standby's {view.Answers.Length} nodes. "
                    + $"{PromotionStart.DescribeUnusable(view.Answers)} If nodes are lost for good, give --config a file without them."
            );
        }

        if (!view.Agreed.Contains(Subject))
        {
            return new Ask(
                Subject,
                $"{view.Options.Source} cannot be read, or has no archive. The standby can be promoted with what it has, but the primary "
                    + "cannot be told. Be sure that it is stopped or lost, and that no other standby is promoted."
            );
        }

        return AskForLossAfter(Math.Min(view.Nodes.Max(node => node.UntilMs), view.Options.AtMs ?? ulong.MaxValue), view, cause: null);
    }

    private static PromotionStep Conclude(PromotionView view)
    {
        if ((Await(view, node => !HasCut(node, view) || LacksPeer(node, view)) ?? CheckNodes(view)) is { } before)
        {
            return before;
        }

        StandbyStatus[] ready = Array.FindAll(view.Nodes, node => node.IsPromotable && HasCut(node, view));
        if (ready is [])
        {
            string causes = string.Join(' ', view.Nodes.Select(node => node.Obstacle ?? node.Problem).OfType<string>().Distinct());
            return new Refuse($"No node has got ready. {causes} Check 'lattice status', and repeat the command.");
        }

        // Nodes differ only if some have loaded a later snapshot, have stopped at a damaged object, or have lost the source earlier.
        StandbyStatus[] chosen = ready
            .Select(node => Array.FindAll(ready, other => other.Cut!.Groups.SequenceEqual(node.Cut!.Groups)))
            .MaxBy(same => (same[0].Cut!.IsComplete, same[0].Cut!.UntilMs, same.Length))!;
        StandbyCut cut = chosen[0].Cut!;
        if (cut.IsComplete && view is { IsConfirmed: true, Source.IsContested: false })
        {
            return new Seal(chosen, IsComplete: true);
        }

        return AskForLossAfter(cut.UntilMs, view, cause: null) ?? (PromotionStep)new Seal(chosen, IsComplete: false);
    }

    private static AskForLoss? AskForLossAfter(ulong reachedMs, PromotionView view, string? cause)
    {
        ulong untilMs = view.WithAllHistories(reachedMs);
        return view.AcceptedMs <= untilMs ? null : new AskForLoss(untilMs, cause, view.Nodes.MaxBy(node => node.UntilMs)!);
    }

    /// <summary>Waits for the participants that are silent or busy, until they have stalled.</summary>
    private static Wait? Await(PromotionView view, Func<StandbyStatus, bool> isBusy)
    {
        IEnumerable<StandbyStatus> answering = view.Answers.Select(answer => answer.Standby).OfType<StandbyStatus>();
        Member[] awaited =
        [
            .. view.Participants.Except(answering.Where(node => !node.IsPromotable || !isBusy(node)).Select(node => node.Self)),
        ];
        return awaited is [] || view.IsStalled ? null : new Wait(awaited);
    }

    private static bool HasOrder(StandbyStatus node, PromotionView view) => node.Request is { } order && order.AtMs == view.Options.AtMs;

    /// <summary>Without the source, a cut for its seal is as good as a new one.</summary>
    private static bool HasCut(StandbyStatus node, PromotionView view) =>
        node.Cut is { } cut && cut.AtMs == view.Options.AtMs && (view.Source is null || cut.Seal == node.Request?.Seal);

    private static bool LacksPeer(StandbyStatus node, PromotionView view) =>
        Array.Exists(view.Nodes, other => other.IsPromotable && node.UnreachablePeers.Contains(other.Self.Node));

    private static bool MustReplay(StandbyStatus node, PromotionView view, Segment? end) =>
        end is not null
        && view.Options.AtMs is null
        && node is { Cut: null, Delay.Ticks: 0 }
        && node.Timeline == view.Source!.Timeline.Id
        && node.NextSegment < end.Number + (end.Marks.HasFlag(SegmentMarks.Closed) ? 0 : 1);

    private static bool IsAtEnd(StandbyStatus node, PromotionView view) =>
        node.Cut is not null || (node.Timeline == view.Source!.Timeline.Id && !MustReplay(node, view, view.Source.End));

    /// <summary>An earlier moment may be in the state that the nodes have, or in the timeline that they still follow.</summary>
    private static bool NeedsCurrentTimeline(PromotionView view) =>
        view.Options.AtMs is not { } atMs || (atMs >= view.Source!.Timeline.BeganMs && atMs > view.Nodes.Max(node => node.UntilMs));

    private static string? FindDoubt(StandbyStatus[] nodes, Concern concern) =>
        nodes.Select(node => node.Describe(concern)).FirstOrDefault(text => text is not null);
}
