using System.Net;
using Lattice.Archive.Timelines;
using Lattice.Cluster.Tests.Archiving;
using Lattice.Node.Hosting;
using Lattice.Node.LifeCycle;
using Lattice.Node.Peers;
using Lattice.Node.Status;
using Lattice.Silo.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime.Placement;

namespace Lattice.Cluster.Tests.Embedding;

/// <summary>Applications stop together, and one of them is slow.</summary>
[Full(Part.Applications)]
public sealed class JointStopTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_last_write_of_the_slow_application_is_stored_and_archived()
    {
        using var folder = new TestFolder();
        var archive = new ArchiveSettings(folder.Path, KeyFile: "", KeepDays: 1, TimeSpan.FromSeconds(10), MaxLogBytes: 1L << 30);
        var slow = new SlowService();
        await using var cluster = new InProcessCluster { ConfigureNode = settings => settings with { Archive = archive } };
        await StartAsync(cluster, slow, Timeout);
        RequestContext.Set(IPlacementDirector.PlacementHintKey, cluster[3].Services.GetRequiredService<ILocalSiloDetails>().SiloAddress);
        await cluster[3].Services.GetRequiredService<IGrainFactory>().GetGrain<IFarewellGrain>(0).ActivateAsync();
        await Eventually.HoldsAsync(() => All<ArchiveState>(cluster).Any(state => state.NewestMs > 0), Timeout, "the archive has begun");
        (JointStop[] stages, NodeStop[] stops) = (All<JointStop>(cluster), All<NodeStop>(cluster));

        Task[] stopping = StopAll(cluster);
        await Eventually.HoldsAsync(() => stages[..2].All(node => node.Stage == StopStage.Leaving), Timeout, "the others wait");
        slow.End.SetResult();
        await Task.WhenAll(stopping);

        (_, ulong latestMs) = TimelineSelection.Latest(await ArchivedNodes.RangesOfAsync(folder.Path, ""));
        Assert.Equal("last=words", await ArchivedNodes.RestoreAsync(folder.Path, "", latestMs));
        Assert.DoesNotContain(stops, stop => stop.HasGivenUp);
    }

    [Fact]
    public async Task Nodes_that_cannot_wait_any_longer_say_so()
    {
        using var log = new RecordedLog();
        var slow = new SlowService();
        await using var cluster = new InProcessCluster();
        await StartAsync(cluster, slow, TimeSpan.FromSeconds(6), log);

        Task[] stopping = StopAll(cluster);
        await Task.WhenAll(stopping[..2]);
        slow.End.SetResult();
        await Record.ExceptionAsync(() => stopping[2]);

        (int exitCode, Environment.ExitCode) = (Environment.ExitCode, 0);
        Assert.Contains(log.Entries, entry => entry.Contains("are still stopping: node-3", StringComparison.Ordinal));
        Assert.Equal(70, exitCode);
    }

    [Fact]
    public async Task A_node_waits_for_a_silo_without_a_node_that_is_still_active()
    {
        using var log = new RecordedLog();
        var slow = new SlowService();
        await using var cluster = new InProcessCluster(nodes: 1);
        await StartAsync(cluster, slow, TimeSpan.FromSeconds(6), log);
        NodeSettings node = cluster.Settings(1);
        Application joined = await Application.StartAsync(silo =>
        {
            silo.JoinLattice(o =>
            {
                o.ClusterName = node.Cluster.Name;
                o.Peers.Add(1, node.Self.Address);
            });
            silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), gatewayPort: 0);
            silo.Configure<ClusterOptions>(o => o.ClusterId = o.ServiceId = node.Cluster.Name);
            silo.Configure<SiloOptions>(o => o.SiloName = "web");
            silo.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromSeconds(10)).Services.AddSingleton<IHostedService>(slow);
        });

        Task stopping = joined.DisposeAsync().AsTask();
        await cluster.StopAsync(1);
        slow.End.SetResult();
        await Record.ExceptionAsync(() => stopping);

        Environment.ExitCode = 0;
        Assert.Contains(log.Entries, entry => entry.Contains("are still stopping: web", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Grains_have_the_whole_time_of_the_stop()
    {
        await using var cluster = new InProcessCluster(nodes: 1);
        await StartAsync(cluster, new SlowService(), TimeSpan.FromSeconds(90));
        GrainCollectionOptions grains = All<IOptions<GrainCollectionOptions>>(cluster)[0].Value;
        Assert.Equal(TimeSpan.FromSeconds(30), grains.DeactivationTimeout);

        await cluster.StopAsync(1);

        Assert.Equal(TimeSpan.FromSeconds(90), grains.DeactivationTimeout);
    }

    private static T[] All<T>(InProcessCluster cluster)
        where T : notnull => [.. cluster.Nodes.Select(node => cluster[node].Services.GetRequiredService<T>())];

    private static Task[] StopAll(InProcessCluster cluster) => [.. cluster.Nodes.Reverse().Select(cluster.StopAsync).ToArray().Reverse()];

    private static async Task StartAsync(InProcessCluster cluster, SlowService slow, TimeSpan shutdownTimeout, RecordedLog? log = null)
    {
        cluster.ConfigureSilo = silo =>
        {
            silo.Services.AddLatticeClient(_ => { });
            silo.Configure<HostOptions>(options => options.ShutdownTimeout = shutdownTimeout);
            silo.ConfigureLogging(logging => logging.SetMinimumLevel(LogLevel.Error).AddProvider(log ?? new RecordedLog()));
            silo.Services.AddSingleton<IHostedService>(services =>
                services.GetRequiredService<NodeInfo>().Node == 3 ? slow : new SlowService(ends: true)
            );
        };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
    }

    /// <summary>Stops before its silo, and only when the test allows it.</summary>
    private sealed class SlowService(bool ends = false) : IHostedService
    {
        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => ends ? Task.CompletedTask : End.Task.WaitAsync(cancellationToken);
    }
}
