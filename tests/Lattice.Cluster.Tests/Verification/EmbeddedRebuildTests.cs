using Lattice.Client;
using Lattice.Cluster.Tests.Harness;
using Lattice.Grains;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Lattice.Cluster.Tests.Verification;

[Full(Part.Verification)]
public sealed class EmbeddedRebuildTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_node_in_an_application_rebuilds_itself_at_the_next_start()
    {
        await using var cluster = new InProcessCluster
        {
            ConfigureNode = node => node with { Verification = node.Verification with { AllowDrills = true, RebuildsOnDivergence = true } },
        };
        await cluster.StartAsync();
        await cluster.WaitUntilLedAsync();
        await using LatticeClient client = await cluster.ConnectAsync(1, 2);
        await using var load = new Writers(client, 4);
        await load.UntilMoreAsync(50);
        CancellationToken stopping = cluster[3].Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;

        Assert.True((await client.Administration.DrillAsync(3, "memory", 1, "a test")).IsDone);
        await Eventually.HoldsAsync(() => stopping.IsCancellationRequested, Timeout, "node 3 stops its application");
        Environment.ExitCode = 0;
        await cluster.StopAsync(3);
        await load.UntilMoreAsync(50);
        await cluster.WaitUntilLedAsync();
        await cluster.StartAsync(3);

        await WaitForIncidentAsync(incident => incident is { IsOpen: true, Outcome.Length: > 0 }, "it is rebuilt and still open");
        Assert.NotEmpty((await client.Administration.AcknowledgeRebuildAsync(3, "a test", CancellationToken.None))!);
        await WaitForIncidentAsync(incident => !incident.IsOpen, "it is resolved");
        await load.VerifyAsync();

        Task WaitForIncidentAsync(Func<Incident, bool> wanted, string what) =>
            Eventually.HoldsAsync(() => client.Administration.IncidentsAsync(), all => all.Incidents.Any(wanted), Timeout, what);
    }
}
