using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>Incidents of the operations manual that <see cref="YearTests"/> does not have.</summary>
[Full(Part.Incidents)]
public sealed class IncidentTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_node_that_hangs_is_restarted()
    {
        await using ManualCluster cluster = await ManualCluster.StartAsync(output);
        cluster.Machine.ServiceOf(3).Pause();
        Eventually.Holds(
            () => cluster.Machine.Run("lattice", "status"),
            r => r.Output.Contains("Node 3: ❌", StringComparison.Ordinal),
            TimeSpan.FromSeconds(30)
        );
        cluster.Shell("systemctl stop lattice@3; systemctl start lattice@3");
        cluster.WaitUntilHealthy("Quorum: 3/3");
        await cluster.VerifyAsync();
    }
}
