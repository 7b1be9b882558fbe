using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>The health checks of the operations manual and of the service manager.</summary>
[Full(Part.Procedures)]
public sealed class RoutineTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_health_check_fails_when_a_node_is_missing_and_when_nothing_answers()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.Shell("systemctl stop lattice@2");
        Assert.Contains("ALERT", cluster.Follow("health-monitoring", "STATUS="), StringComparison.Ordinal);
        await cluster.StopLoadAsync();
        cluster.Shell("systemctl stop lattice@1; systemctl stop lattice@3");
        Assert.Contains("ALERT", cluster.FollowWithoutClients("health-monitoring", "STATUS="), StringComparison.Ordinal);
        Assert.Equal(2, File.ReadAllLines(cluster.Machine.PathOf("/var/sent")).Length);
    }

    [Fact]
    public async Task A_node_reports_readiness_and_liveness_to_the_service_manager()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        Service node = cluster.Machine.ServiceOf(1);
        for (int heartbeat = 0; heartbeat < 3; heartbeat++)
        {
            string last = node.Property("WatchdogTimestampMonotonic");
            Eventually.Holds(() => node.Property("WatchdogTimestampMonotonic"), time => time != last, TimeSpan.FromMinutes(1));
        }

        Assert.True(node.IsActive, node.Journal);
        Assert.Equal(0, node.Restarts);
    }
}
