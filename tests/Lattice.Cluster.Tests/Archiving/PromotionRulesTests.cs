using System.Collections.Immutable;
using Lattice.Archive.Format;
using Lattice.Core.Consensus;
using Lattice.Core.Histories;
using Lattice.Node.Standby;
using static Lattice.Node.Standby.PromotionStep;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class PromotionRulesTests
{
    private const ulong UntilMs = 5_000;

    private static readonly Member[] Members = [new(1, 1), new(2, 1), new(3, 1)];
    private static readonly TimelineHeader Timeline = new(7, 9, "shop", 0, IsEncrypted: false, TimelineCause.First, Replaces: 0);
    private static readonly Segment End = new()
    {
        Number = 10,
        CompleteMs = UntilMs,
        Ends = ImmutableSortedDictionary<uint, LogPosition>.Empty,
        Incarnations = [],
    };
    private static readonly StandbyCut Cut = new(2, AtMs: null, UntilMs, IsComplete: true, new History(2, [], []), []);

    private static readonly PromotionView Prepared = new(
        new PromotionOptions("west", "east", AtMs: null, TimeSpan.FromSeconds(15), "ada"),
        Members,
        [.. Members.Select(member => new SiteAnswer(member.Node, Following(member), []))],
        new SourceView(Timeline, IsContested: false, End, End)
    );

    private static readonly PromotionView Confirmed = Prepared with { HasRequested = true, Request = RequestState.Confirmed };
    private static readonly PromotionView Silent = Confirmed with { Request = RequestState.Unanswered, HasWaited = true };
    private static readonly PromotionView Closed = Change(Confirmed with { HasClosed = true }, node => node with { Cut = Cut });

    [Fact]
    public void A_planned_switch_asks_no_question()
    {
        Assert.IsType<PromotionStep.Request>(PromotionRules.Next(Prepared));
        Assert.IsType<Wait>(PromotionRules.Next(Silent with { HasWaited = false }));
        Assert.IsType<Close>(PromotionRules.Next(Confirmed));
        Assert.True(Assert.IsType<Seal>(PromotionRules.Next(Closed)).IsComplete);
    }

    [Fact]
    public void The_primary_is_not_asked_to_pause_while_a_node_checks_itself_or_catches_up()
    {
        Assert.IsType<Wait>(PromotionRules.Next(Change(Prepared, node => node with { IsChecking = true }, only: 2)));
        Assert.IsType<Wait>(PromotionRules.Next(Change(Prepared, node => node with { NextSegment = 3 }, only: 2)));
    }

    [Fact]
    public void A_loss_needs_consent_and_a_greater_one_needs_it_again()
    {
        Assert.Equal(UntilMs, Assert.IsType<AskForLoss>(PromotionRules.Next(Silent)).UntilMs);
        PromotionView accepted = Silent with { AcceptedMs = UntilMs };
        Assert.IsType<Close>(PromotionRules.Next(accepted));

        PromotionView closed = accepted with { HasClosed = true };
        Assert.False(Assert.IsType<Seal>(PromotionRules.Next(Change(closed, node => node with { Cut = Cut }))).IsComplete);
        Assert.IsType<AskForLoss>(PromotionRules.Next(Change(closed, node => node with { Cut = Cut with { UntilMs = UntilMs - 1 } })));
    }

    [Fact]
    public void A_confirmation_that_has_ended_before_the_seal_does_not_count() =>
        Assert.IsType<AskForLoss>(PromotionRules.Next(Closed with { Request = RequestState.Answered }));

    [Fact]
    public void With_two_histories_a_confirmation_promises_only_the_writes_until_they_have_parted()
    {
        PromotionView view = Confirmed with { Source = Confirmed.Source! with { IsContested = true, PartedMs = 1_000 } };

        Assert.Equal(1_000UL, Assert.IsType<AskForLoss>(PromotionRules.Next(view)).UntilMs);
    }

    [Fact]
    public void A_primary_that_writes_and_does_not_answer_is_not_replaced() =>
        Assert.Contains("copy of its archive", ReasonOf(Silent with { SegmentsSinceRequest = 2 }), StringComparison.Ordinal);

    [Fact]
    public void A_primary_that_has_never_answered_is_replaced_only_when_its_archive_has_stopped_growing()
    {
        PromotionView doubted = Change(Silent with { AcceptedMs = UntilMs }, node => node with { MayReadCopy = true });

        Assert.Contains("never answered", Assert.IsType<Wait>(PromotionRules.Next(doubted)).Reason, StringComparison.Ordinal);
        Assert.Contains("copy of its archive", ReasonOf(doubted with { SegmentsSinceRequest = 2 }), StringComparison.Ordinal);
        Assert.IsType<Close>(PromotionRules.Next(Change(doubted, node => node with { MayReadCopy = false }, only: 2)));
    }

    [Fact]
    public void Nothing_is_sealed_for_nodes_that_have_failed_after_the_close()
    {
        Assert.Contains("No node", ReasonOf(Change(Closed, node => node with { Obstacle = "It is full." })), StringComparison.Ordinal);

        PromotionView lacksOne = Change(Closed, node => node with { Phase = StandbyPhase.Halted, Problem = "It has halted." }, only: 3);
        string subject = Assert.IsType<Ask>(PromotionRules.Next(lacksOne)).Subject;
        Assert.Equal(2, Assert.IsType<Seal>(PromotionRules.Next(lacksOne with { Agreed = [subject] })).Nodes.Length);
    }

    [Fact]
    public void A_wrong_clock_is_refused_while_the_primary_runs_and_is_a_question_otherwise()
    {
        static StandbyStatus Skew(StandbyStatus node) => node with { Doubts = [new StandbyDoubt(Concern.Clock, "It is ahead.")] };

        Assert.Equal("It is ahead.", ReasonOf(Change(Confirmed, Skew)));
        Assert.Equal("It is ahead.", Assert.IsType<Ask>(PromotionRules.Next(Change(Silent, Skew))).Warning);
    }

    [Fact]
    public void Without_the_source_most_nodes_have_to_take_part()
    {
        PromotionView lost = Prepared with { Source = null, Agreed = ["2 nodes", "1 nodes"] };
        PromotionView two = Change(lost, node => node with { Obstacle = "It is full." }, only: 3);
        PromotionView one = Change(two, node => node with { Obstacle = "It is full." }, only: 2);

        Assert.Contains("with what it has", Assert.IsType<Ask>(PromotionRules.Next(two)).Warning, StringComparison.Ordinal);
        Assert.Contains("needs most", ReasonOf(one), StringComparison.Ordinal);
    }

    private static string ReasonOf(PromotionView view) => Assert.IsType<Refuse>(PromotionRules.Next(view)).Reason;

    private static StandbyStatus Following(Member member) =>
        new(member, "west", TimeSpan.Zero)
        {
            Phase = StandbyPhase.Following,
            Timeline = Timeline.Id,
            NextSegment = End.Number + 1,
            UntilMs = UntilMs,
            Request = new PromotionOrder(Cut.Seal, Members, AtMs: null, "ada"),
        };

    private static PromotionView Change(PromotionView view, Func<StandbyStatus, StandbyStatus> change, int? only = null) =>
        view with
        {
            Answers =
            [
                .. view.Answers.Select(answer =>
                    (only ?? answer.Node) == answer.Node ? answer with { Standby = change(answer.Standby!) } : answer
                ),
            ],
        };
}
