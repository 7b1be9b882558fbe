#pragma warning disable ORLEANSEXP005 // Orleans marks all types of its journaling as experimental.
using System.Collections.Concurrent;
using Lattice.Client;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.DurableJobs;
using Orleans.Journaling;
using Orleans.TestingHost;

namespace Lattice.Orleans.Tests.Jobs;

[Alias("test.job-grain")]
public interface IJobGrain : IGrainWithStringKey;

internal sealed class JobGrain : Grain, IJobGrain, IDurableJobHandler
{
    public static ConcurrentDictionary<string, bool> Fired { get; } = new();

    public Task ExecuteJobAsync(IJobRunContext context, CancellationToken cancellationToken)
    {
        Fired[context.Job.Name] = true;
        return Task.CompletedTask;
    }
}

[Full(Part.Applications)]
public sealed class DurableJobTests
{
    [Fact]
    public async Task No_job_is_lost_through_a_killed_silo_and_a_stopped_leader()
    {
        await using var nodes = new InProcessCluster();
        await nodes.StartAsync();
        await nodes.WaitUntilLedAsync();
        await using LatticeClient client = await nodes.ConnectAsync();
        string service = LatticeFixture.NewService();
        await using TestCluster silos = await TestSilos.StartAsync(client, service, Configure, silos: 2);
        SiloHandle owner = silos.Silos[1];
        ILocalDurableJobManager jobs = silos.GetSiloServiceProvider(owner.SiloAddress).GetRequiredService<ILocalDurableJobManager>();
        string[] names = [.. Enumerable.Range(0, 200).Select(n => $"{service}-{n}")];

        await Task.WhenAll(names[..100].Select(ScheduleAsync));
        await Task.WhenAll([nodes.StopAsync(await nodes.LeaderOfAsync(1)), .. names[100..].Select(ScheduleAsync)]);
        await silos.KillSiloAsync(owner);
        Assert.DoesNotContain(names, JobGrain.Fired.ContainsKey);

        await Eventually.HoldsAsync(() => names.All(JobGrain.Fired.ContainsKey), TimeSpan.FromMinutes(3), "all jobs have fired");

        Task ScheduleAsync(string name) => ScheduleInAsync(silos, jobs, name);
    }

    [Fact]
    public async Task A_new_set_of_silos_leaves_the_jobs_to_the_former_one_and_takes_them_when_that_ends()
    {
        var client = new InMemoryLatticeClient();
        string name = LatticeFixture.NewService();
        await using TestCluster blue = await TestSilos.StartAsync(client, name, Configure, silos: 2);
        SiloHandle owner = blue.Silos[1];
        await ScheduleInAsync(blue, blue.GetSiloServiceProvider(owner.SiloAddress).GetRequiredService<ILocalDurableJobManager>(), name);
        await using TestCluster green = await TestSilos.StartAsync(client, name, Configure);
        IJournalStorageCatalog catalog = green
            .GetSiloServiceProvider(green.Silos[0].SiloAddress)
            .GetRequiredService<IJournalStorageCatalog>();
        Assert.Empty(await catalog.ListAsync().ToListAsync());

        await Task.WhenAll(blue.Silos.ToList().Select(silo => blue.KillSiloAsync(silo)));

        await Eventually.HoldsAsync(() => JobGrain.Fired.ContainsKey(name), TimeSpan.FromMinutes(2), "the job has fired");
    }

    private static Task<DurableJob> ScheduleInAsync(TestCluster silos, ILocalDurableJobManager jobs, string name) =>
        jobs.ScheduleJobAsync(
            new ScheduleJobRequest
            {
                Target = silos.Client.GetGrain<IJobGrain>(name).GetGrainId(),
                JobName = name,
                DueTime = DateTimeOffset.UtcNow.AddSeconds(30),
            },
            CancellationToken.None
        );

    private static void Configure(ISiloBuilder silo) =>
        silo.UseLatticeDurableJobs()
            .Configure<ClusterMembershipOptions>(o => (o.ProbeTimeout, o.NumMissedProbesLimit) = (TimeSpan.FromSeconds(1), 2));
}
