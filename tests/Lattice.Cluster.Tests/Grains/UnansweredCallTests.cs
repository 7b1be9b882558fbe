using Lattice.Node.Hosting;

namespace Lattice.Cluster.Tests.Grains;

public sealed class UnansweredCallTests
{
    /// <summary>
    /// Orleans reports such a call as cancelled. Periodic tasks did not catch that, and the host stopped a node whose peer was
    /// disconnected.
    /// </summary>
    [Fact]
    public void A_call_that_expired_before_the_placement_of_its_grain_is_unanswered() =>
        Assert.True(
            UnansweredCall.Is(new OperationCanceledException("Message expired before placement could complete for grain admin/0."))
        );

    [Fact]
    public void A_call_to_a_lost_or_unresponsive_node_is_unanswered()
    {
        Assert.True(UnansweredCall.Is(new SiloUnavailableException()));
        Assert.True(UnansweredCall.Is(new TimeoutException()));
    }

    [Fact]
    public void An_exception_of_the_grain_is_an_answer() => Assert.False(UnansweredCall.Is(new InvalidOperationException()));
}
