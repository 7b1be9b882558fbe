using Lattice.Core.Replication;
using Lattice.Node.Status;

namespace Lattice.Cli.Tests;

/// <summary>The nodes that the status names while a recovery waits.</summary>
public sealed class AwaitedNodeTests
{
    private static readonly ReplicaStatus DataGroup = new() { Group = 2, SilentMembers = [2, 3] };

    [Fact]
    public void A_node_that_answers_for_the_system_group_is_not_blamed_while_that_group_waits_for_another()
    {
        var systemGroup = new ReplicaStatus { Group = 0, SilentMembers = [3] };

        Assert.Equal([3], NodeProblems.FindAwaited([DataGroup, systemGroup]));
    }

    [Fact]
    public void Once_the_system_group_has_a_leader_the_silent_members_of_the_other_groups_are_named()
    {
        Assert.Equal([2, 3], NodeProblems.FindAwaited([DataGroup]));
    }
}
