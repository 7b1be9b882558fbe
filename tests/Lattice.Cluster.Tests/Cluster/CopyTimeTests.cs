using Lattice.Node.Operations;
using Lattice.Protocol.Peers;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class CopyTimeTests
{
    [Theory]
    [InlineData(0, 29, false)]
    [InlineData(0, 31, true)]
    [InlineData(5, 5 * 60, false)]
    [InlineData(5, 7 * 60, true)]
    [InlineData(1000, 30 * 24 * 60, false)]
    public void The_time_for_a_copy_follows_the_size_of_the_largest_replica(long gib, int minutes, bool isOverdue)
    {
        var replicas = new Dictionary<int, GroupMembership>
        {
            [1] = new() { Group = 1, Bytes = 0 },
            [2] = new() { Group = 1, Bytes = gib << 30 },
        };

        Exception? failure = Record.Exception(() =>
            CopyTime.ThrowIfOverdue(TimeSpan.FromMinutes(minutes), [new GroupObservation(1, replicas, [])], "The move")
        );

        Assert.Equal(isOverdue ? typeof(OperationFailedException) : null, failure?.GetType());
    }
}
