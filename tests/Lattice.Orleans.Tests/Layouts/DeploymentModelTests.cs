using System.Collections.Concurrent;
using Lattice.Client.Core.Applications;
using Lattice.Grains;
using Orleans.TestingHost;
using Xunit.Abstractions;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>Draws deployments of an application under load, on a cluster that splits a group meanwhile.</summary>
[Full(Part.Applications)]
public sealed class DeploymentModelTests(ITestOutputHelper output)
{
    private const int Steps = 6;
    private const int Claimants = 4;

    private readonly ConcurrentQueue<(string Login, string Grain)> _taken = [];
    private int _claims;
    private int _refused;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Each_class_gets_each_acknowledged_event_in_order_and_no_login_has_two_owners(int seed)
    {
        var random = new Random(seed);
        var version = new NewsVersion(Queues: random.Next(1, 7)) { Logins = DrawIndex(random) };
        await using var lattice = new LatticeFixture();
        await lattice.InitializeAsync();
        await using NewsApplication news = await NewsApplication.StartAsync(version, lattice.Client);

        Task deployments = news.UnderLoadAsync(async () =>
        {
            int splitAt = random.Next(Steps);
            for (int step = 0; step < Steps; step++)
            {
                version = step % 2 == 0 ? version with { Queues = random.Next(1, 7), Relays = random.Next(2) == 0 } : version;
                version = version with { Logins = DrawIndex(random) };
                await Task.WhenAll(
                    RollAsync(version with { HasBilling = random.Next(4) > 0, HasMail = random.Next(4) > 0 }, kills: random.Next(3) == 0),
                    step == splitAt ? lattice.OperateAsync(OperationKind.SplitGroup, 1) : Task.CompletedTask
                );
            }

            await RollAsync(version, kills: false);
            var wanted = new QueuePlan(version.Queues, version.Relays);
            await news.AwaitLayoutAsync(layout => layout.Plan == wanted && layout.Drain is null, "the last plan");
            await Eventually.HoldsAsync(() => _refused > 0, OrderApplication.Timeout, "a duplicate is refused");
        });
        await Task.WhenAll([deployments, .. Enumerable.Range(0, Claimants).Select(_ => ClaimAsync(news, deployments))]);

        await AssertOneOwnerEachAsync(news, version.Logins);
        await news.AssertReceivedInOrderAsync<BillingGrain>();
        await news.AssertReceivedInOrderAsync<MailGrain>();

        async Task RollAsync(NewsVersion next, bool kills)
        {
            output.WriteLine($"{next}, kills: {kills}, layout: {await news.ReadLayoutAsync()}");
            SiloHandle oldest = news.Cluster.Silos[0];
            await news.AddSiloAsync(next);
            await (kills ? news.Cluster.KillSiloAsync(oldest) : news.Cluster.StopSiloAsync(oldest));
        }
    }

    private static LoginIndex DrawIndex(Random random) =>
        new(random.Next(2) == 0 ? "login" : "name", IgnoresCase: random.Next(3) == 0, IsClassRenamed: random.Next(2) == 0);

    /// <summary>Half of the claims repeat an earlier login. All are in lower case, so both functions find the same duplicates.</summary>
    private async Task ClaimAsync(NewsApplication news, Task deployments)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!deployments.IsCompleted && await pace.WaitForNextTickAsync())
        {
            int claim = Interlocked.Increment(ref _claims);
            string login = $"user{(claim % 2 == 0 ? claim : claim / 4 * 2)}";
            string? failure = "unknown";

            // The silo may end at any time.
            await Record.ExceptionAsync(async () =>
                failure = await news.TakeAsync($"{claim}", login, news.Cluster.Silos[claim / 2 % news.Cluster.Silos.Count])
                    .WaitAsync(TimeSpan.FromSeconds(15))
            );
            if (failure is null)
            {
                _taken.Enqueue((login, $"{claim}"));
            }

            Interlocked.Add(ref _refused, failure == nameof(UniqueIndexException) ? 1 : 0);
        }
    }

    private async Task AssertOneOwnerEachAsync(NewsApplication news, LoginIndex index)
    {
        output.WriteLine($"{_claims} claims, {_taken.Count} taken, {_refused} refused as duplicates");
        Assert.Distinct(_taken.Select(claim => claim.Login));
        LatticeGrainStates states = news.StatesOf(news.Cluster.Silos[^1]);
        await Eventually.HoldsAsync(
            () => Record.ExceptionAsync(() => index.FindAsync(states, "")),
            failure => failure is null,
            OrderApplication.Timeout,
            "the index is complete"
        );
        await Assert.AllAsync(_taken, async claim => Assert.Equal([claim.Grain], await index.FindAsync(states, claim.Login)));
    }
}
