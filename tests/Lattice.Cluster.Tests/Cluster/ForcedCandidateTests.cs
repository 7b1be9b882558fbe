using Lattice.Node.Operations;
using Lattice.Protocol.Peers;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class ForcedCandidateTests
{
    [Theory]
    [InlineData(0, 2)]
    [InlineData(20, 3)]
    public void A_learner_leads_a_forced_election_only_if_it_has_more_entries_than_the_voters(ulong entriesOfVoter, int candidate)
    {
        var learner = new GroupMembership
        {
            Group = 1,
            LastIndex = 20,
            Voters = [1, 3],
            Learners = [2],
        };
        Dictionary<int, GroupMembership> replicas = new() { [2] = learner, [3] = learner with { LastIndex = entriesOfVoter } };

        Assert.Equal(candidate, new GroupObservation(1, replicas, []).ForcedCandidate);
    }
}
