using Lattice.EndToEnd.Tests.Harness;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Manual;

/// <summary>The small volumes of all nodes fill up. <see cref="YearTests"/> has the procedure for one full volume.</summary>
[Full(Part.Incidents)]
public sealed class FullDiskTests(ITestOutputHelper output)
{
    [Fact]
    public async Task When_all_disks_are_full_writes_are_refused_and_resume_automatically()
    {
        await using ManualCluster cluster = await StartOnSmallVolumesAsync(1, 2, 3);
        await cluster.StopLoadAsync();
        cluster.Shell("lattice put key value");
        for (int node = 1; node <= 3; node++)
        {
            cluster.LeaveFree(node, megabytes: 12);
        }

        // A leader that has not measured its own volume yet rejects writes with another message, because its followers are full.
        Eventually.Holds(
            () =>
                Enumerable
                    .Range(1, 3)
                    .Count(node => cluster.Machine.ServiceOf(node).Journal.Contains("This node rejects writes", StringComparison.Ordinal)),
            nodes => nodes == 3,
            TimeSpan.FromSeconds(120)
        );
        ProcessResult refused = Eventually.Holds(
            () => cluster.Machine.Run("lattice", "put", "key", "other"),
            r => r.ExitCode != 0,
            TimeSpan.FromSeconds(120)
        );
        Assert.Contains("less than [storage] reserve_mb = 16", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("nothing was done", refused.Errors, StringComparison.Ordinal);
        Assert.Contains("MiB free on the volume of /var/lib/lattice/node-", refused.Errors, StringComparison.Ordinal);
        output.WriteLine(refused.Errors);

        // Everything else works, also after another election.
        string before = cluster.Shell("lattice get key");
        cluster.Shell(
            "lattice admin snapshot 2; lattice admin compact-log 2 1000; systemctl restart lattice@1; systemctl restart lattice@3"
        );
        Eventually.Holds(() => cluster.Machine.Run("lattice", "get", "key"), r => r.Output == before, TimeSpan.FromSeconds(120));
        cluster.Shell("rm /var/lib/lattice/node-*/ballast*");
        Eventually.Holds(() => cluster.Machine.Run("lattice", "put", "key", "last"), r => r.ExitCode == 0, TimeSpan.FromSeconds(120));
        cluster.WaitUntilHealthy("Quorum: 3/3");
        await cluster.VerifyAcknowledgedAsync();
    }

    private async Task<ManualCluster> StartOnSmallVolumesAsync(params int[] nodes)
    {
        ManualCluster cluster = await ManualCluster.StartAsync(output, ManualProcedures.ForSmallVolumes);
        foreach (int node in nodes)
        {
            cluster.PutOnSmallVolume(node);
        }

        return cluster;
    }
}
