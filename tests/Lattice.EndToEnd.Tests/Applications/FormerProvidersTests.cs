using System.Text.Json;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Released;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>An application is rolled from the providers of version 0.6.0 to these, and back, under load.</summary>
[Full(Part.Applications)]
public sealed class FormerProvidersTests(ITestOutputHelper output)
{
    private const int Calls = 10;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task States_events_and_indexes_stay_right_without_a_new_build(bool isLocal)
    {
        string former = new FormerRelease("0.6.0").Application!;
        using var cluster = new TestCluster(nodes: 1, shards: 2);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var application = new ApplicationProcesses(cluster.ClientOptions(), former) { IsLocal = isLocal };
        await application.StartAsync();
        await using var claims = new ClaimLoad(application, writers: 8) { MigratesGrains = true };
        await using var transactions = new TransactionLoad(application.Client, writers: 2);
        ApplicationLoad[] loads = [claims, transactions];
        await claims.WaitForIndexesAsync();
        Array.ForEach(loads, load => load.Start());

        await RollAsync(ApplicationProcesses.Present);
        JsonElement shown = JsonElement.Parse(cluster.Run("applications", "show", "--json").Output);
        await RollAsync(former);
        await RollAsync(ApplicationProcesses.Present);

        await Assert.AllAsync(loads, load => load.StopAndVerifyAsync());
        output.WriteLine($"{claims}\n{transactions}\n{application.Output}");
        Assert.Equal(
            ["complete", "complete"],
            from index in shown.GetProperty("indexes").EnumerateArray()
            where index.GetProperty("type").GetString() == "Claim"
            select $"{index.GetProperty("phase")}"
        );

        async Task RollAsync(string program)
        {
            foreach (int silo in new[] { 0, 1 })
            {
                application.Terminate(silo);
                application.Start(silo, program);
                await application.WaitForSilosAsync(2);
                Array.ForEach(loads, load => load.WaitForEach(Calls));
            }
        }
    }
}
