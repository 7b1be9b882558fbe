using Lattice.Core.Histories;

namespace Lattice.Cluster.Tests.Archiving;

public sealed class TakeoverTests
{
    private static readonly History First = new(2, [], []);
    private static readonly History Promoted = First.Promote([], [], [], isComplete: false, nowMs: 0, who: null, new Random(1));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_promotion_ends_a_recovery_that_did_not_know_of_it(bool isRestore)
    {
        History recovered = Recover(First, 3, isRestore);

        Assert.True(Promoted.HasTakenOverFrom(recovered));
        Assert.False(recovered.HasTakenOverFrom(Promoted));
    }

    [Fact]
    public void A_promotion_does_not_end_a_restore_that_knew_of_it_even_after_a_forced_election()
    {
        History restored = Recover(First, 3, isRestore: true) with { Replaced = [Promoted.Id] };

        Assert.False(Promoted.HasTakenOverFrom(restored));
        Assert.False(Recover(Promoted, 5, isRestore: false).HasTakenOverFrom(restored));
        Assert.True(Promoted.Promote([], [], [], isComplete: false, nowMs: 0, who: null, new Random(2)).HasTakenOverFrom(restored));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Of_two_promotions_that_did_not_know_of_each_other_only_the_later_one_takes_over(ulong laterByMs)
    {
        History other = First.Promote([], [], [], isComplete: false, laterByMs, who: null, new Random(2));
        bool isLater = laterByMs > 0 || other.Id > Promoted.Id;

        Assert.Equal((isLater, !isLater), (other.HasTakenOverFrom(Promoted), Promoted.HasTakenOverFrom(other)));
        Assert.Equal(isLater, other.HasTakenOverFrom(Recover(Promoted, 5, isRestore: false)));
    }

    [Fact]
    public void A_promotion_that_knew_of_another_ends_its_recoveries_whatever_the_clocks_say()
    {
        History known = First.Promote([], [], [], isComplete: false, nowMs: 9, who: null, new Random(2));
        History knowing = First.Promote([], [], [known.Id], isComplete: false, nowMs: 1, who: null, new Random(3));
        History recovered = Recover(known, 5, isRestore: false);

        Assert.Equal((true, false), (knowing.HasTakenOverFrom(recovered), recovered.HasTakenOverFrom(knowing)));
    }

    [Fact]
    public void A_history_keeps_the_writes_only_of_those_ancestors_from_which_planned_switches_lead_to_it()
    {
        History switched = Switch(Promoted, seed: 2);
        History switchedBack = Switch(switched, seed: 3);

        Assert.Empty(Promoted.Kept);
        Assert.Equal([switched.Id, Promoted.Id], switchedBack.Kept);
        Assert.Empty(Recover(switchedBack, 3, isRestore: false).Kept);

        static History Switch(History parent, int seed) =>
            parent.Promote([], [], [], isComplete: true, nowMs: 0, who: null, new Random(seed));
    }

    private static History Recover(History parent, ulong id, bool isRestore) =>
        new(id, [.. parent.Branches, new Branch(id, parent.Id, 0, isRestore, [], [], [], [])], []);
}
