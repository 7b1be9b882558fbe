using Lattice.NodeSimulation.Archives;

namespace Lattice.NodeSimulation.Standbys;

/// <summary>Crashes at any disk operation on all sites, and buckets that fail or lose a segment.</summary>
internal sealed class StandbyFaults(IReadOnlyList<Region> sites, SeededRandom random)
{
    private readonly long _meanPauseMs = random.Pick([700, 3_000]);

    private SimulatedCluster Cluster => sites[0].Cluster;

    public async Task RunAsync(CancellationToken stop)
    {
        SimulatedBucket[] buckets = [.. sites.Select(site => site.Target).Distinct()];
        Array.ForEach(buckets, bucket => bucket.HasFaults = true);
        while (!stop.IsCancellationRequested)
        {
            await Cluster.DelayAsync(1 + random.Exponential(_meanPauseMs));
            await InjectAsync(random.Pick(sites), random.Pick(buckets));
        }

        Array.ForEach(buckets, bucket => bucket.HasFaults = false);
        sites.SelectMany(site => site.Cluster.Machines).ToList().ForEach(machine => machine.Power.Disarm());
    }

    private async Task InjectAsync(Region site, SimulatedBucket bucket)
    {
        Machine machine = random.Pick(site.Cluster.Machines);
        switch (random.Next(10))
        {
            case < 6 when !machine.KeptDown:
                machine.Power.FailAfter(random.Next(random.Pick([5, 40, 150])));
                break;
            case < 8 when !machine.KeptDown:
                Cluster.Clock.After(0, () => site.Cluster.ProcessDied(machine, "it is killed"));
                break;
            case 8:
                bucket.IsAway = true;
                await Cluster.DelayAsync(random.Between(100, 2_000));
                bucket.IsAway = false;
                Cluster.Coverage.Count("standby: outages of a bucket");
                break;
        }
    }
}
