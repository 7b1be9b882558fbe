using Lattice.Client;
using Lattice.EndToEnd.Tests.Harness;
using Lattice.EndToEnd.Tests.Security;
using Lattice.TestApplication;
using Xunit.Abstractions;

namespace Lattice.EndToEnd.Tests.Applications;

/// <summary>Silos of an application and nodes of the cluster that stores its state are killed under load.</summary>
[Full(Part.Applications)]
public sealed class ApplicationLossTests(ITestOutputHelper output)
{
    private const int Calls = 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Acknowledged_grain_state_survives_kills_of_leaders_and_silos()
    {
        using var cluster = new TestCluster();
        cluster.StartAll();
        cluster.WaitUntilHealthy();

        await SurviveAsync(cluster, cluster.ClientOptions());
    }

    [Fact]
    public async Task Applications_survive_kills_with_tokens_and_certificates()
    {
        using var secured = new SecuredCluster();

        await SurviveAsync(secured.Cluster, secured.Options(secured.CreateToken("shop", "write")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Indexes_and_events_match_the_states_after_kills_of_silos_and_leaders_a_split_and_a_merge(bool isLocal)
    {
        using var cluster = new TestCluster(shards: 1);
        cluster.StartAll();
        cluster.WaitUntilHealthy();
        await using var application = new ApplicationProcesses(cluster.ClientOptions()) { IsLocal = isLocal };
        await application.StartAsync();
        await using var claims = new ClaimLoad(application, writers: 16);
        await claims.WaitForIndexesAsync();
        claims.Start();
        await (isLocal ? claims.WaitForSavedEventsAsync() : Task.CompletedTask);

        // With one group, and then with two, whose commits take two phases.
        await KillAsync(silo: 0, group: 1);
        cluster.Run("admin", "split", "1").AssertSucceeded();
        await KillAsync(silo: 1, group: 2);
        await KillAsync(silo: 0, group: 1);
        cluster.Run("admin", "merge", "2", "1", "--timeout", "60").AssertSucceeded();
        claims.WaitForEach(Calls);

        await claims.StopAndVerifyAsync();
        output.WriteLine($"{claims}");
        Assert.Matches("(?m)^shop\tclaim\tclaim\t[1-9]", cluster.Run("grains", "list", "shop").Output);

        async Task KillAsync(int silo, uint group)
        {
            claims.WaitForEach(Calls);
            int leader = cluster.LoseLeader(
                node =>
                {
                    node.Kill();
                    application.Kill(silo);
                },
                group
            );
            claims.WaitForEach(Calls);
            cluster.Start(leader);
            application.Start(silo);
            await application.WaitForSilosAsync(2);
            cluster.WaitUntilHealthy();
            claims.WaitForEach(Calls);
        }
    }

    private async Task SurviveAsync(TestCluster cluster, LatticeClientOptions options)
    {
        await using var application = new ApplicationProcesses(options);
        try
        {
            await application.StartAsync();
            await SurviveAsync(cluster, application);
        }
        finally
        {
            output.WriteLine(application.Output);
        }

        Assert.DoesNotContain("InconsistentStateException", application.Output, StringComparison.Ordinal);
    }

    private async Task SurviveAsync(TestCluster cluster, ApplicationProcesses application)
    {
        ILedgerGrain reminded = application.Client.GetGrain<ILedgerGrain>(-1);
        await reminded.RemindAsync();
        await using var states = new LedgerLoad(application.Client, writers: 16);
        await using var transactions = new TransactionLoad(application.Client, writers: 4);
        await using var events = new StreamLoad(application.Client, writers: 8);
        ApplicationLoad[] loads = [states, transactions, events];
        Array.ForEach(loads, load => load.Start());
        Array.ForEach(loads, load => load.WaitForEach(Calls));

        // Both at the same time: what the silo has sent may arrive after another one has activated its grains.
        SiloAddress dead = await application.AddressOfAsync(0);
        int leader = cluster.LoseLeader(node =>
        {
            node.Kill();
            application.Kill(0);
        });
        Array.ForEach(loads, load => load.WaitForEach(Calls));
        int before = Eventually.Holds(() => RemindersAsync(reminded).Result, count => count > 0, Timeout);
        Eventually.Holds(() => RemindersAsync(reminded).Result, count => count > before, Timeout);

        // The new silo takes over some queues and grains.
        cluster.Start(leader);
        application.Start(0);
        await application.WaitForSilosAsync(2);
        Array.ForEach(loads, load => load.WaitForEach(Calls));

        foreach (ApplicationLoad load in loads)
        {
            await load.StopAndVerifyAsync();
            output.WriteLine($"{load}");
        }

        Eventually.Holds(() => DirectoryOf(dead, application.Lattice).Result, entries => entries == 0, Timeout);
    }

    /// <summary>Number of reminders that the grain has received; 0 if it does not answer, because it was on a killed silo.</summary>
    private static async Task<int> RemindersAsync(ILedgerGrain reminded)
    {
        try
        {
            return await reminded.RemindersAsync();
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            return 0;
        }
    }

    /// <summary>Number of grains that the directory has on this silo.</summary>
    private static async Task<int> DirectoryOf(SiloAddress silo, LatticeClient lattice) =>
        await lattice
            .ScanPrefixAsync($"{TestApplication.TestApplication.Service}/directory/")
            .CountAsync(found => found.Record.Text.Contains(silo.ToParsableString(), StringComparison.Ordinal));
}
