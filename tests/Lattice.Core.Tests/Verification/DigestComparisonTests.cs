using Lattice.Core.Consensus;
using Lattice.Core.Verification;

namespace Lattice.Core.Tests.Verification;

/// <summary>Comparing the digests of all replicas: choosing a common index and finding the majority.</summary>
public sealed class DigestComparisonTests
{
    private static readonly Configuration Three = ExchangeNetwork.Voters(1, 2, 3);

    [Fact]
    public void Replicas_are_compared_at_the_entry_of_the_slowest_one() =>
        Assert.Equal(90UL, DigestComparison.CommonIndex([Sample(1, 1, 100), Sample(2, 1, 97), Sample(3, 1, 90)]));

    [Fact]
    public void A_replica_that_is_far_behind_does_not_prevent_the_others_comparison() =>
        Assert.Equal(97UL, DigestComparison.CommonIndex([Sample(1, 50, 100), Sample(2, 50, 97), Sample(3, 1, 20)]));

    [Fact]
    public void A_replica_that_started_from_a_snapshot_is_compared_at_an_entry_that_it_has() =>
        Assert.Equal(99UL, DigestComparison.CommonIndex([Sample(1, 1, 100), Sample(2, 98, 99), Sample(3, 1, 99)]));

    [Fact]
    public void Replicas_without_a_common_entry_are_reported()
    {
        IReadOnlyList<DigestSample> apart = [Sample(1, 50, 100), Sample(2, 1, 20), Sample(3, 30, 40)];

        Assert.Equal(0UL, DigestComparison.CommonIndex(apart));
        DigestVerdict verdict = DigestComparison.Judge(Three, apart, 0, new Dictionary<int, UInt128>());
        Assert.Equal((DigestAgreement.NoCommonEntry, 0UL), (verdict.Agreement, verdict.Index));
        Assert.Equal([1, 2, 3], verdict.NotCompared);
    }

    [Fact]
    public void A_replica_that_dropped_the_entry_meanwhile_is_reported_as_not_compared()
    {
        DigestVerdict verdict = Judge((1, 'a'), (2, 'a'));

        Assert.Equal(DigestAgreement.Agree, verdict.Agreement);
        Assert.Equal([1, 2], verdict.Right);
        Assert.Equal([3], verdict.NotCompared);
    }

    [Fact]
    public void A_single_replica_is_not_compared() =>
        Assert.Equal(
            DigestAgreement.NothingToCompare,
            DigestComparison.Judge(Three, [Sample(1, 1, 100)], 0, new Dictionary<int, UInt128>()).Agreement
        );

    [Fact]
    public void The_majority_is_right()
    {
        DigestVerdict verdict = Judge((1, 'a'), (2, 'b'), (3, 'a'));

        Assert.Equal((DigestAgreement.Differ, 100UL), (verdict.Agreement, verdict.Index));
        Assert.Equal([1, 3], verdict.Right);
        Assert.Equal([2], verdict.Wrong);
    }

    [Theory]
    [InlineData("ab")]
    [InlineData("abc")]
    public void Without_a_majority_no_replica_is_right(string letters)
    {
        DigestVerdict verdict = Judge([.. letters.Select((letter, place) => (place + 1, letter))]);

        Assert.Equal(DigestAgreement.NoMajority, verdict.Agreement);
        Assert.Empty(verdict.Wrong);
    }

    [Fact]
    public void Two_differing_replicas_without_a_third_remain_undecided()
    {
        Configuration two = ExchangeNetwork.Voters(1, 2);
        var digests = new Dictionary<int, UInt128> { [1] = 1, [2] = 2 };

        Assert.Equal(DigestAgreement.NoMajority, DigestComparison.Judge(two, [Sample(1, 1, 9), Sample(2, 1, 9)], 9, digests).Agreement);
    }

    [Fact]
    public void Stopped_unknown_and_replaced_replicas_do_not_vote()
    {
        DigestSample[] samples =
        [
            Sample(1, 1, 100),
            Sample(2, 1, 100) with
            {
                State = VerificationState.Diverged,
            },
            Sample(3, 1, 100) with
            {
                Incarnation = 1,
            },
            Sample(4, 1, 100),
        ];

        Assert.Equal([1], DigestComparison.Participants(samples, Three).Select(s => s.Node));
        Assert.Empty(DigestComparison.Participants([Sample(2, 0, 0)], Three));
    }

    [Fact]
    public void The_configuration_of_the_most_advanced_replica_counts()
    {
        Configuration two = ExchangeNetwork.Voters(1, 2);

        Assert.Same(
            two,
            DigestComparison.MembersOf([
                Sample(1, 1, 90),
                Sample(2, 1, 80) with
                {
                    Term = 8,
                    Members = two,
                },
                Sample(3, 0, 0) with
                {
                    Term = 9,
                    Members = Configuration.Empty,
                },
            ])
        );
        Assert.True(DigestComparison.MembersOf([]).IsEmpty);
    }

    [Fact]
    public void The_retained_digests_are_contiguous()
    {
        var ring = new DigestRing();
        Assert.Equal(0UL, ring.First);
        foreach (ulong index in (ulong[])[5, 6, 7, 20, 21])
        {
            ring.Add(new LogPosition(index, 1), index);
        }

        Assert.Equal((20UL, 21UL), (ring.First, ring.Last.Index));
        for (ulong index = 22; index <= 20_000; index++)
        {
            ring.Add(new LogPosition(index, 1), index);
        }

        Assert.True(ring.TryGet(ring.First, out _, out UInt128 oldest) && oldest == ring.First);
        Assert.False(ring.TryGet(ring.First - 1, out _, out _));
    }

    private static DigestVerdict Judge(params (int Node, char Letter)[] digests) =>
        DigestComparison.Judge(
            Three,
            [Sample(1, 1, 100), Sample(2, 1, 100), Sample(3, 1, 100)],
            100,
            digests.ToDictionary(d => d.Node, d => ExchangeNetwork.Digest(d.Letter, 100))
        );

    private static DigestSample Sample(int node, ulong first, ulong last) =>
        new()
        {
            Node = node,
            Incarnation = ExchangeNetwork.IncarnationOf(node),
            State = VerificationState.Agrees,
            Term = 7,
            Members = Three,
            First = first,
            Last = last,
        };
}
