using System.Collections.Concurrent;
using Lattice.Client.Core.Applications;
using Lattice.Grains;
using Orleans.TestingHost;
using Xunit.Abstractions;

namespace Lattice.Orleans.Tests.Layouts;

/// <summary>
/// Draws rolling and blue-green deployments and rollbacks of an application and its classes, under load, on a cluster that splits a
/// group meanwhile.
/// </summary>
[Full(Part.Applications)]
public sealed class DeploymentModelTests(ITestOutputHelper output)
{
    private const int Steps = 6;
    private const int Claimants = 4;

    private readonly ConcurrentQueue<(string Login, string Grain)> _taken = [];
    private readonly List<NewsSubscription> _subscriptions = [];

    // The version of the only set.
    private NewsVersion _running = null!;
    private int _claims;
    private int _refused;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task No_acknowledged_event_or_value_is_lost_and_no_login_has_two_owners(int seed)
    {
        var random = new Random(seed);
        NewsVersion version = _running = new NewsVersion(Queues: random.Next(1, 7))
        {
            Logins = DrawIndex(random),
            HasPubSubStore = true,
            Profiles = 1,
        };
        await using var lattice = new LatticeFixture();
        await lattice.InitializeAsync();
        await using NewsApplication news = await NewsApplication.StartAsync(version, lattice.Client);
        var profiles = new ProfileLoad(news, seed);

        Task deployments = news.UnderLoadAsync(async () =>
        {
            int splitAt = random.Next(Steps);
            for (int step = 0; step < Steps; step++)
            {
                version = step % 2 == 0 ? version with { Queues = random.Next(1, 7), Relays = random.Next(2) == 0 } : version;
                version = version with { Logins = DrawIndex(random), Profiles = profiles.DrawVersion(random) };
                NewsVersion next = DrawClasses(version, random);
                bool kills = random.Next(3) == 0;
                await Task.WhenAll(
                    step % 3 == 1 ? SwitchAsync(news, next, rollsBack: random.Next(2) == 0, kills) : RollAsync(news, next, kills),
                    step == splitAt ? lattice.OperateAsync(OperationKind.SplitGroup, 1) : Task.CompletedTask
                );
            }

            // This version has most members of the others.
            await RollAsync(news, version with { Profiles = 2 }, kills: false);
            var wanted = new QueuePlan(version.Queues, version.Relays);
            await news.AwaitLayoutAsync(layout => layout.Plan == wanted && layout.Drain is null, "the last plan");
            await Eventually.HoldsAsync(() => _refused > 0, OrderApplication.Timeout, "a duplicate is refused");
        });
        await Task.WhenAll([
            deployments,
            profiles.RunAsync(deployments),
            .. Enumerable.Range(0, Claimants).Select(_ => ClaimAsync(news, deployments)),
        ]);

        Assert.True(profiles.Checks > 100, $"Only {profiles.Checks} profiles were compared.");
        await AssertOneOwnerEachAsync(news, version.Logins);
        await news.AssertReceivedInOrderAsync<BillingGrain>();
        await news.AssertReceivedInOrderAsync<MailGrain>();
        await Assert.AllAsync(_subscriptions, news.AssertReceivedInOrderAsync);
    }

    private static NewsVersion DrawClasses(NewsVersion version, Random random) =>
        version with
        {
            HasBilling = random.Next(4) > 0,
            HasMail = random.Next(4) > 0,
            HasArchive = random.Next(2) > 0,
        };

    private static LoginIndex DrawIndex(Random random) =>
        new(random.Next(2) == 0 ? "login" : "name", IgnoresCase: random.Next(3) == 0, IsClassRenamed: random.Next(2) == 0);

    /// <summary>Replaces the silo of the only set.</summary>
    private async Task RollAsync(NewsApplication news, NewsVersion next, bool kills)
    {
        output.WriteLine($"Rolling to {next}, kills: {kills}, layout: {await news.ReadLayoutAsync()}");
        SiloHandle oldest = news.Cluster.Silos[0];
        await news.AddSiloAsync(next);
        await (kills ? news.Cluster.KillSiloAsync(oldest) : news.Cluster.StopSiloAsync(oldest));
        _running = next;
    }

    /// <summary>Starts a second set, subscribes through both, and ends one of them. A set returns with the id that it had before.</summary>
    private async Task SwitchAsync(NewsApplication news, NewsVersion next, bool rollsBack, bool kills)
    {
        output.WriteLine($"Second set with {next}, rolls back: {rollsBack}, kills: {kills}, layout: {await news.ReadLayoutAsync()}");
        TestCluster former = news.Cluster;

        // Its client knows only the silo that was replaced.
        await former.InitializeClientAsync();
        TestCluster added = await news.AddSetAsync(former.Options.ClusterId == "blue" ? "green" : "blue", next);
        await news.AwaitPublishedAsync(events: 5);
        NewsSubscription[] clients = [await SubscribeAsync(news, former, _running), await SubscribeAsync(news, added, next)];
        await news.AwaitPublishedAsync(events: 20);
        await Assert.AllAsync(clients, news.AssertReceivedInOrderAsync);

        await news.EndSetAsync(rollsBack ? added : former, kills);
        _running = rollsBack ? _running : next;

        // The next step replaces the client's silo. Orleans would call the lost client for minutes.
        await NewsApplication.UnsubscribeClientAsync(news.Cluster);
    }

    /// <summary>Subscribes a grain of each class that the set has, and its client. Returns the latter, which ends with the set.</summary>
    private async Task<NewsSubscription> SubscribeAsync(NewsApplication news, TestCluster set, NewsVersion version)
    {
        string name = $"{set.Options.ClusterId}-{_subscriptions.Count}";
        _subscriptions.Add(await news.SubscribeAsync<DigestGrain>(set, name));
        if (version.HasArchive)
        {
            _subscriptions.Add(await news.SubscribeAsync<ArchiveGrain>(set, name));
        }

        return await news.SubscribeClientAsync(set, name);
    }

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
