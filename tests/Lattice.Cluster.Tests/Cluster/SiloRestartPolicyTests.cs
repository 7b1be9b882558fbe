using Lattice.Silo.Hosting;
using Lattice.Silo.Server;

namespace Lattice.Cluster.Tests.Cluster;

public sealed class SiloRestartPolicyTests
{
    [Fact]
    public void Repeated_failures_of_a_silo_end_the_process()
    {
        var time = new ManualTime();
        var restarts = new SiloRestartPolicy(time);
        for (int i = 0; i < SiloRestartPolicy.Limit; i++)
        {
            Assert.True(restarts.TryPlan());
            Assert.True(restarts.ShouldRestartAfter(LatticeServer.Failed));
            Assert.Equal(TimeSpan.Zero, restarts.Pause);
        }

        Assert.False(restarts.TryPlan());
        Assert.False(restarts.ShouldRestartAfter(LatticeServer.Failed));

        time.Now += SiloRestartPolicy.Window + TimeSpan.FromSeconds(1);
        Assert.True(restarts.TryPlan());
    }

    [Fact]
    public void A_node_that_was_running_retries_its_start_with_increasing_delays()
    {
        var restarts = new SiloRestartPolicy(new ManualTime());
        Assert.False(restarts.ShouldRestartAfter(LatticeServer.CannotStart));
        Assert.True(restarts.TryPlan());
        Assert.True(restarts.ShouldRestartAfter(LatticeServer.Failed));

        for (int i = 0; i < 100; i++)
        {
            Assert.True(restarts.ShouldRestartAfter(LatticeServer.CannotStart));
        }

        Assert.Equal(TimeSpan.FromSeconds(30), restarts.Pause);
        Assert.False(restarts.ShouldRestartAfter(LatticeServer.UnusableData));
        Assert.False(restarts.ShouldRestartAfter(LatticeServer.Stopped));
    }
}
