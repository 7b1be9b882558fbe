using Lattice.Client;
using Lattice.Core.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Placement;

namespace Lattice.Orleans.Tests;

[Alias("test.late-writer")]
public interface ILateWriterGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the number of earlier activations that have stored their state.</summary>
    [Alias("count")]
    Task<int> CountAsync();
}

/// <summary>Grains of an application that hosts the node use it from the silo's start to its end.</summary>
public sealed class EmbeddedLifetimeTests
{
    private const int Grains = 12;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Full(Part.Applications)]
    [Promise]
    public Task States_that_are_written_at_the_deactivation_survive_a_stop_of_all_silos(int nodes) =>
        RestartAndCountAsync(nodes, runs: 2, _ => { });

    [Fact]
    [Full(Part.Applications)]
    public Task The_grains_of_a_silo_that_stops_late_find_a_majority_and_leaders_that_they_can_reach() =>
        // Where the leaders end up depends on chance, hence several runs.
        RestartAndCountAsync(nodes: 3, runs: 6, last =>
        {
            // Added last, so it stops before the silo does.
            last.AddHostedService<SlowStop>();

            // Ends before the other nodes give up waiting, which would pass on their leaderships too.
            last.Configure<LatticeClientOptions>(o => o.RequestTimeout = TimeSpan.FromSeconds(12));
        });

    private static async Task RestartAndCountAsync(int nodes, int runs, Action<IServiceCollection> configureLast)
    {
        await using var cluster = new InProcessCluster(nodes);
        for (int run = 0; run < runs; run++)
        {
            int[] counts = new int[nodes * Grains];
            IHost[] silos = [.. cluster.Nodes.Select(node => Build(cluster, node, node == nodes ? configureLast : null))];
            await Task.WhenAll(silos.Select(silo => silo.StartAsync()));
            try
            {
                await Eventually.HoldsAsync(
                    () =>
                        silos.All(silo =>
                            silo.Services.GetRequiredService<IClusterMembershipService>()
                                .CurrentSnapshot.Members.Count(m => m.Value.Status == SiloStatus.Active) == nodes
                        ),
                    TimeSpan.FromSeconds(60),
                    "all silos are active"
                );
                for (int i = 0; i < counts.Length; i++)
                {
                    counts[i] = await silos[i % nodes]
                        .Services.GetRequiredService<IGrainFactory>()
                        .GetGrain<ILateWriterGrain>(i)
                        .CountAsync();
                }
            }
            finally
            {
                await Task.WhenAll(silos.Select(silo => Task.Run(() => silo.StopAsync())));
                await Task.WhenAll(silos.Select(silo => ((IAsyncDisposable)silo).DisposeAsync().AsTask()));
            }

            Assert.All(counts, count => Assert.Equal(run, count));
        }
    }

    private static IHost Build(InProcessCluster cluster, int node, Action<IServiceCollection>? configure)
    {
        HostApplicationBuilder builder = LatticeFixture.NewApplication();
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = TimeSpan.FromSeconds(60));
        builder.UseOrleans(silo =>
        {
            silo.AddLattice(cluster.Settings(node)).AddLatticeGrainStorage("late", o => o.Index<int>("count", count => count));
            silo.Services.AddLatticeClient(o => o.RequestTimeout = TimeSpan.FromSeconds(30));
            silo.AddStartupTask(
                (services, cancellation) => services.GetRequiredService<LatticeClient>().PutAsync("started", "", cancellation: cancellation)
            );
        });
        configure?.Invoke(builder.Services);
        return builder.Build();
    }

    /// <summary>Delays the stop of its silo, like a web server that completes its requests.</summary>
    private sealed class SlowStop : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.Delay(TimeSpan.FromSeconds(4), cancellationToken);
    }
}

[PreferLocalPlacement]
internal sealed class LateWriterGrain([PersistentState("count", "late")] IPersistentState<int> count, ReplicaHost host)
    : Grain,
        ILateWriterGrain
{
    public Task<int> CountAsync() => Task.FromResult(count.State);

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        // The grains of the last silo are slow, so that the others are done long before.
        await Task.Delay(host.Status().Identity.Node == 3 ? 1500 : 0, cancellationToken);
        count.State++;
        await count.WriteStateAsync(cancellationToken);
    }
}
