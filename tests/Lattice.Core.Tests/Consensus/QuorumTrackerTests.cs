using CsCheck;
using Lattice.Core.Consensus;

namespace Lattice.Core.Tests.Consensus;

public sealed class QuorumTrackerTests
{
    private static readonly Gen<int[]> Half = Gen.Int[1, 7].Array[1, 7].Select(nodes => nodes.Distinct().ToArray());

    [Fact]
    public void The_agreed_index_is_the_highest_that_a_majority_of_each_half_has_reached() =>
        Gen.Select(Half, Gen.Bool, Half, Gen.ULong[0, 9].Array[8])
            .Sample(
                (voters, joint, outgoing, values) =>
                {
                    int[] old = joint ? outgoing : [];
                    ulong agreed = new QuorumTracker(voters, old).Agreed(node => values[node]);
                    ulong expected = 0;
                    for (ulong candidate = 1; candidate <= 9; candidate++)
                    {
                        if (HasMajority(voters, values, candidate) && (!joint || HasMajority(old, values, candidate)))
                        {
                            expected = candidate;
                        }
                    }

                    Assert.Equal(expected, agreed);
                }
            );

    [Fact]
    public void A_vote_is_decided_as_soon_as_the_missing_answers_cannot_change_it() =>
        Gen.Select(Half, Gen.Bool, Half, Gen.Int[0, 2].Array[8])
            .Sample(
                (voters, joint, outgoing, answers) =>
                {
                    int[] old = joint ? outgoing : [];
                    VoteResult result = new QuorumTracker(voters, old).Count(node =>
                        answers[node] switch
                        {
                            0 => null,
                            1 => true,
                            _ => false,
                        }
                    );
                    bool surely = Wins(voters, old, node => answers[node] == 1);
                    bool perhaps = Wins(voters, old, node => answers[node] != 2);
                    Assert.Equal(
                        surely ? VoteResult.Won
                            : perhaps ? VoteResult.Open
                            : VoteResult.Lost,
                        result
                    );
                }
            );

    [Fact]
    public void A_group_without_voters_agrees_on_nothing()
    {
        var empty = new QuorumTracker([], []);
        Assert.Equal(0UL, empty.Agreed(_ => 7));
        Assert.Equal(VoteResult.Lost, empty.Count(_ => true));
    }

    private static bool HasMajority(int[] half, ulong[] values, ulong least) => half.Count(node => values[node] >= least) > half.Length / 2;

    private static bool Wins(int[] voters, int[] old, Func<int, bool> granted) =>
        voters.Count(granted) > voters.Length / 2 && (old.Length == 0 || old.Count(granted) > old.Length / 2);
}
